// Tests when shards switch their feature version, and that key migrations carry it (TX-38, TX-42, TX-43).

import { ClusterSession } from "@khonsu/cluster";
import { KeyMap, LATEST_VERSION, type ShardChange } from "@khonsu/cluster/internal";
import { optional, rowType } from "@khonsu/core";
import { Dictionary, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster, migration, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { reportedVersion } from "../../src/session/reported-versions.ts";
import { GUARDS_VERSION, MIXED_ROWS_VERSION, SET_NULL_VERSION } from "../../src/shard/feature-versions.ts";

const SPLIT: ShardChange = { kind: "split", shard: 0 };
/** A key that the first split of a single shard moves. */
const MOVED = ["a", "b", "c", "d"].find((key) => new KeyMap({ shardCount: 2 }).shardOf(key) === 1)!;
const Note = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });

function cities(from: number, count: number): Table {
  const ids = Array.from({ length: count }, (_, row) => from + row);
  const city = vectorFromArray(ids.map(String), new Dictionary(new Utf8(), new Int8()));
  return new Table({ id: vectorFromArray(ids, new Int32()), city });
}

function versionOf(cluster: TestCluster, shard: number): number {
  return cluster.node(cluster.leaderOf(shard)!).replicaOf(shard)!.log.machine.featureVersion;
}

async function restart(cluster: TestCluster, node: number): Promise<void> {
  await cluster.runtime.settle(cluster.start(node));
  await cluster.until(() => cluster.isServing(node));
  await cluster.runtime.elapse(6000);
}

test("a shard rejects a full dictionary while an older node is a member, and widens it afterwards", () => {
  let oldest = 2;
  return inCluster({ shards: 1, featureVersionOf: (node) => (node === 3 ? oldest : 3) }, async (cluster) => {
    const add = (table: Table) =>
      cluster.runtime.settle(
        cluster
          .node(1)
          .session()
          .transact((tx) => tx.upsert("t", table)),
      );
    await add(cities(0, 128));
    await expect(add(cities(128, 1))).rejects.toMatchObject({ code: "KHONSU_UNSUPPORTED_TYPE" });
    expect(versionOf(cluster, 0)).toBe(2);
    oldest = 3;
    await restart(cluster, 3);
    expect(versionOf(cluster, 0)).toBe(2);
    await add(cities(128, 1));
    expect(versionOf(cluster, 0)).toBe(3);
  });
});

test("the first write switches a shard to the latest version, and a split passes that on", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    expect(versionOf(cluster, 0)).toBe(1);
    await cluster.runtime.settle(session.transact((tx) => tx.write(MOVED, cities(0, 128))));
    await migration(cluster, SPLIT);
    expect([versionOf(cluster, 0), versionOf(cluster, 1)]).toEqual([LATEST_VERSION, LATEST_VERSION]);
  }));

test.each([2, 3])("a transaction that read a row before a split commits after it, at version %i", (version) =>
  inCluster({ shards: 1, featureVersionOf: () => version }, async (cluster) => {
    const { runtime } = cluster;
    const session = outsideSession(cluster);
    await runtime.settle(session.transact((tx) => tx.table(MOVED, Note).upsert({ id: 1, text: "a" })));
    const tx = session.begin();
    await runtime.settle(tx.table(MOVED, Note).get(1));
    await migration(cluster, SPLIT);
    // With a node down, the new shard could not switch by asking all nodes.
    cluster.crash(3);
    await cluster.until(() => cluster.leaderOf(1) !== undefined);
    expect(versionOf(cluster, 1)).toBe(version);
    tx.table(MOVED, Note).upsert({ id: 2, text: "b" });
    await runtime.settle(tx.commit());
  }),
);

test("a client with an old key map asks the new owner for its feature version", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const stale = outsideSession(cluster);
    await migration(cluster, SPLIT);
    await cluster.runtime.settle(stale.transact((tx) => tx.table(MOVED, Note).get(1)));
    expect([versionOf(cluster, 0), versionOf(cluster, 1)]).toEqual([1, LATEST_VERSION]);
  }));

test("a value that fills a message moves in fragments, while replicas restart from checkpoints", () =>
  inCluster({ shards: 1, messageBytes: 2 ** 15, restores: 0.5 }, async (cluster) => {
    const session = cluster.node(1).session();
    const notes = [{ id: 1, text: "0123456789".repeat(3200) }];
    await cluster.runtime.settle(session.transact((tx) => tx.write(MOVED, Note.toBatch(notes))));
    await migration(cluster, SPLIT);
    const found = await cluster.runtime.settle(session.transact((tx) => tx.read(MOVED)));
    expect([Note.rows(found!), cluster.failure, cluster.problems]).toEqual([notes, undefined, []]);
  }));

test("a connected client learns that its shard has begun to take rows of mixed types", () => {
  let version = MIXED_ROWS_VERSION - 1;
  return inCluster(
    { shards: 1, featureVersionOf: (node) => (node === 3 ? version : MIXED_ROWS_VERSION) },
    async (cluster) => {
      const Rated = rowType(
        { id: new Int32(), text: new Utf8(), stars: optional(new Int32()) },
        { key: "id" },
      );
      const { clock, coordinators: coordinator, router: shards } = cluster.node(1);
      const session = new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime });
      const versionAfterWrite = async () => {
        const written = session.transact((tx) => {
          tx.table("t", Rated).upsert({ id: 1, text: "a", stars: 5 });
          tx.table("t", Note).upsert({ id: 2, text: "b" });
        });
        await cluster.runtime.settle(written);
        await cluster.runtime.elapse(1000);
        return reportedVersion(shards, 0);
      };
      expect(await versionAfterWrite()).toBe(MIXED_ROWS_VERSION - 1);
      version = MIXED_ROWS_VERSION;
      await restart(cluster, 3);
      expect(await versionAfterWrite()).toBe(MIXED_ROWS_VERSION);
    },
  );
});

test("TB-19: a reference with setNull waits for all nodes, and other references do not", () => {
  let oldest: number = GUARDS_VERSION;
  const featureVersionOf = (node: number) => (node === 3 ? oldest : SET_NULL_VERSION);
  return inCluster({ shards: 1, featureVersionOf }, async (cluster) => {
    const define = (table: string, setNull?: readonly ["parent"]) => {
      const up = { on: ["team", "parent"], table, onDelete: setNull && "set null", setNull } as const;
      const columns = { team: new Int32(), id: new Int32(), parent: optional(new Int32()) };
      const type = rowType(columns, { key: ["team", "id"], references: { up } });
      const session = cluster.node(1).session();
      return cluster.runtime.settle(session.transact((tx) => tx.defineTable(table, type)));
    };
    await define("plain");
    await expect(define("tree", ["parent"])).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
    expect(versionOf(cluster, 0)).toBe(GUARDS_VERSION);
    oldest = SET_NULL_VERSION;
    await restart(cluster, 3);
    await define("tree", ["parent"]);
    expect(versionOf(cluster, 0)).toBe(SET_NULL_VERSION);
  });
});
