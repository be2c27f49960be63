/** Tests what transactions with `consistency: "available"` show, with and without a majority. */
import type { ClusterSession } from "@khonsu/cluster";
import { describe, expect, test } from "vitest";
import { batch, EVEN, inCluster, numberIn, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

/** Reads both shards, and returns the age of the data. */
async function look(cluster: TestCluster, session: ClusterSession, maxAge?: number) {
  return cluster.runtime.settle(
    session.transact(
      async (tx) => {
        const found = [numberIn(await tx.read(EVEN)), numberIn(await tx.read(ODD))];
        return { found, age: tx.age! };
      },
      { consistency: "available", maxAge },
    ),
  );
}

const write = (cluster: TestCluster, session: ClusterSession, value: number, keys = [EVEN, ODD]) =>
  cluster.runtime.settle(
    session.transact((tx) => {
      for (const key of keys) tx.write(key, batch(value));
    }),
  );

describe('consistency: "available"', () => {
  test("returns the latest commit, with an age near zero", () =>
    inCluster({}, async (cluster) => {
      const session = cluster.node(1).session();
      for (let value = 1; value <= 5; value++) {
        await write(cluster, session, value);
        const { found, age } = await look(cluster, session);
        expect(found).toEqual([value, value]);
        expect(age).toBeLessThan(200);
      }
    }));

  test("an isolated node returns its local data with its age", () =>
    inCluster({}, async (cluster) => {
      await write(cluster, cluster.node(1).session(), 1);
      await cluster.runtime.elapse(1000);
      cluster.isolate(3);
      const before = cluster.runtime.now();
      const session = cluster.node(3).session();
      await write(cluster, cluster.node(1).session(), 2);
      await cluster.runtime.elapse(30_000);
      const { found, age } = await look(cluster, session);
      expect(found).toEqual([1, 1]);
      expect(age).toBeGreaterThan(29_000);
      const began = cluster.runtime.now();
      await look(cluster, session);
      expect(cluster.runtime.now() - began).toBeLessThan(100);
      await expect(look(cluster, session, 1000)).rejects.toMatchObject({ code: "KHONSU_DATA_TOO_OLD" });
      expect(before).toBeLessThan(began);
      cluster.heal();
      await cluster.runtime.elapse(5000);
      expect((await look(cluster, session, 1000)).found).toEqual([2, 2]);
    }));

  test("a node that restarts in isolation has the earlier commits", () =>
    inCluster({}, async (cluster) => {
      for (let value = 1; value <= 3; value++) {
        await write(cluster, cluster.node(1).session(), value);
        await cluster.runtime.elapse(2000);
        cluster.isolate(3);
        void cluster.start(3);
        await cluster.runtime.elapse(2000);
        const { age, found } = await look(cluster, cluster.node(3).session());
        expect(found).toEqual([value, value]);
        expect(age).toBeGreaterThan(1900);
        cluster.heal();
        await cluster.runtime.elapse(3000);
      }
    }));

  test("a session rejects data older than it has seen, and carries its position to other nodes", () =>
    inCluster({}, async (cluster) => {
      const writer = cluster.node(1).session();
      await write(cluster, writer, 1);
      await cluster.runtime.elapse(1000);
      cluster.isolate(3);
      await write(cluster, writer, 2, [EVEN]);
      const position = JSON.parse(JSON.stringify(writer.position));
      const reader = cluster.node(3).session();
      expect((await look(cluster, reader)).found).toEqual([1, 1]);
      reader.observe(position);
      await expect(look(cluster, reader)).rejects.toMatchObject({
        code: "KHONSU_DATA_TOO_OLD",
        retryable: false,
      });
      const near = cluster.node(2).session();
      near.observe(position);
      expect((await look(cluster, near)).found).toEqual([2, 1]);
    }));

  test("a token from another session advances idle shards to its position", () =>
    inCluster({}, async (cluster) => {
      const writer = cluster.node(1).session();
      await write(cluster, writer, 1);
      for (let value = 2; value <= 5; value++) await write(cluster, writer, value, [EVEN]);
      const reader = cluster.node(2).session();
      reader.observe(writer.observed);
      expect((await look(cluster, reader)).found).toEqual([5, 1]);
    }));

  test("a node that started from a checkpoint reads a busy shard together with an idle one", () =>
    inCluster({ checkpointEntries: 10 }, async (cluster) => {
      const writer = cluster.node(1).session();
      await write(cluster, writer, 1);
      for (let value = 2; value <= 60; value++) {
        await write(cluster, writer, value, [EVEN]);
        await cluster.runtime.elapse(500);
      }
      // The clock of the idle shard follows within a few seconds.
      await cluster.runtime.elapse(7000);
      await cluster.runtime.settle(cluster.start(3));
      await cluster.runtime.elapse(1000);
      cluster.isolate(3);
      await cluster.runtime.elapse(1000);
      expect((await look(cluster, cluster.node(3).session())).found).toEqual([60, 1]);
    }));

  test("a shard without a reachable replica is unavailable, and the others are read", () =>
    inCluster({ nodes: 4, replicas: 1, shards: 8 }, async (cluster) => {
      const keys = Array.from({ length: 12 }, (_, index) => `key/${index}`);
      await write(cluster, cluster.node(1).session(), 1, keys);
      const { placement } = cluster;
      const isHere = (key: string) => placement.replicasOf(placement.shardOf(key)).includes(2);
      const [here, elsewhere] = [keys.find(isHere)!, keys.find((key) => !isHere(key))!];
      await cluster.runtime.elapse(1000);
      cluster.isolate(2);
      const session = cluster.node(2).session();
      const read = (key: string) =>
        cluster.runtime.settle(session.transact((tx) => tx.read(key), { consistency: "available" }));
      const began = cluster.runtime.now();
      expect(numberIn(await read(here))).toBe(1);
      await expect(read(elsewhere)).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
      expect(cluster.runtime.now() - began).toBeLessThan(5000);
    }));

  test.each([
    ["a transaction that writes", { readOnly: false }],
    ["another isolation", { isolation: "read-committed" }],
    ["an age that is not a number", { maxAge: Number.NaN }],
  ] as const)("refuses %s", (_, options) =>
    inCluster({}, async (cluster) => {
      const begin = () =>
        cluster
          .node(1)
          .session()
          .begin({ consistency: "available", ...options });
      expect(begin).toThrow(expect.objectContaining({ code: "KHONSU_INVALID_OPTION" }));
      const strict = () => cluster.node(1).session().begin({ maxAge: 5 });
      expect(strict).toThrow(expect.objectContaining({ code: "KHONSU_INVALID_OPTION" }));
    }),
  );
});
