/** Tests that transactions and non-strict reads keep their guarantees after their keys have migrated. */
import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import {
  batch,
  EVEN,
  inCluster,
  migration,
  numberIn,
  ODD,
  outsideSession,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

function keyOf(cluster: TestCluster, shard: number): string {
  return [..."abcdefghijklmnopqrstuvwxyz"].find((key) => cluster.placement.shardOf(key) === shard)!;
}

function write(cluster: TestCluster, keys: string[], value: number, node = 1) {
  const session = cluster.node(node).session();
  return cluster.runtime.settle(
    session.transact((tx) => {
      for (const key of keys) tx.write(key, batch(value));
    }),
  );
}

function read(
  cluster: TestCluster,
  session: ClusterSession,
  keys: string[],
  consistency: "snapshot" | "available",
) {
  const reading = session.transact(
    async (tx) => {
      const found = [];
      for (const key of keys) found.push(numberIn(await tx.read(key)));
      return found;
    },
    { consistency },
  );
  return cluster.runtime.settle(reading);
}

test("a client catches up with a shard unknown to it", () =>
  inCluster({ shards: 1, isOnTime: true }, async (cluster) => {
    const session = outsideSession(cluster);
    await migration(cluster, { kind: "split", shard: 0 });
    const key = keyOf(cluster, 1);
    await write(cluster, [key], 7);
    await cluster.runtime.settle(session.catchUp());
    expect(await read(cluster, session, [key], "snapshot")).toEqual([7]);
  }));

test("a long-running transaction keeps its snapshot on a shard unknown to it", () =>
  inCluster({ shards: 1, retention: { snapshotMs: 12_000, everyMs: 1000 } }, async (cluster) => {
    const session = outsideSession(cluster);
    await write(cluster, [EVEN, ODD], 1);
    const tx = session.begin({ isolation: "repeatable-read" });
    await cluster.runtime.settle(tx.read("first"));
    await cluster.runtime.elapse(5500);
    await cluster.runtime.settle(tx.read("second"));
    await migration(cluster, { kind: "split", shard: 0 });
    await write(cluster, [EVEN, ODD], 2);
    await cluster.runtime.elapse(25_000);
    expect(numberIn(await cluster.runtime.settle(tx.read(ODD)))).toBe(1);
  }));

test("a reader without a majority follows a split unknown to it", () =>
  inCluster({ shards: 1, isOnTime: true }, async (cluster) => {
    const session = outsideSession(cluster);
    await write(cluster, [EVEN, ODD], 1);
    await migration(cluster, { kind: "split", shard: 0 });
    await write(cluster, [EVEN, ODD], 2);
    // Such a reader may use a follower, which learns of the commit a moment later.
    await cluster.runtime.elapse(100);
    expect(await read(cluster, session, [EVEN, ODD], "available")).toEqual([2, 2]);
  }));

test("SH-14: a commit with a migrated part is visible atomically despite a lagging replica", () =>
  inCluster({ shards: 3, isOnTime: true, checkpointEntries: 10_000 }, async (cluster) => {
    const keys = [keyOf(cluster, 1), keyOf(cluster, 2)];
    await write(cluster, keys, 1);
    await cluster.runtime.elapse(3000);
    const leader = cluster.leaderOf(2)!;
    const lagging = (leader % 3) + 1;
    // The replica of shard 2 on one node receives no more messages.
    cluster.logOf(lagging, 2)!.receive = () => {};
    await write(cluster, keys, 2, leader);
    await migration(cluster, { kind: "merge", shard: 1, into: 0 });
    expect(await read(cluster, cluster.node(lagging).session(), keys, "available")).toEqual([1, 1]);
  }));

const Seat = rowType({ id: new Int32(), seat: new Int32() }, { key: "id" });

test.each<[string, (tx: ClusterTransaction) => unknown]>([
  ["read a row", (tx) => tx.table(ODD, Seat).get(1)],
  ["counted rows", (tx) => tx.table(ODD, Seat).count({ from: [1] })],
  ["defined a table", (tx) => tx.defineTable(ODD, { key: "id", indexes: { bySeat: { on: ["seat"] } } })],
])("a transaction that has %s commits in a new shard, whose feature version it does not know", (_, step) =>
  inCluster({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const session = outsideSession(cluster);
    await runtime.settle(session.transact((tx) => tx.defineTable(ODD, Seat)));
    await runtime.settle(session.transact((tx) => tx.table(ODD, Seat).insert({ id: 1, seat: 1 })));
    const tx = session.begin();
    await runtime.settle(Promise.resolve(step(tx)));
    tx.write(EVEN, batch(7));
    await migration(cluster, { kind: "split", shard: 0 });
    await runtime.settle(tx.commit());
    expect(await runtime.settle(session.transact((tx) => tx.has(EVEN)))).toBe(true);
  }),
);
