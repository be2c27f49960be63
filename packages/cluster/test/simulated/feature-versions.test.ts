// Tests when shards switch their feature version, and that key migrations carry it (TX-38, TX-42).

import { KeyMap, LATEST_VERSION, type ShardChange } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { Dictionary, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster, migration, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { declaresKeys } from "../../src/session/reported-versions.ts";
import { SERVING_VERSION } from "../../src/shard/feature-versions.ts";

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

test("a new shard serves without a client's request, and without a node that is down", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const follower = cluster.ids.find((id) => id !== cluster.leaderOf(0))!;
    cluster.crash(follower);
    await cluster.until(() => cluster.leaderOf(0) !== undefined && versionOf(cluster, 0) > 1);
    expect(versionOf(cluster, 0)).toBe(SERVING_VERSION);
  }));

test("the first write switches a shard to the latest version, and a split passes that on", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    await cluster.runtime.elapse(2000);
    expect(versionOf(cluster, 0)).toBe(SERVING_VERSION);
    await cluster.runtime.settle(session.transact((tx) => tx.write(MOVED, cities(0, 128))));
    await migration(cluster, SPLIT);
    expect([versionOf(cluster, 0), versionOf(cluster, 1)]).toEqual([LATEST_VERSION, LATEST_VERSION]);
  }));

test.each([SERVING_VERSION, LATEST_VERSION])(
  "a transaction that read a row before a split commits after it, at version %i",
  (version) =>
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
    await cluster.runtime.settle(stale.transact((tx) => tx.write(MOVED, cities(0, 1))));
    expect([versionOf(cluster, 0), versionOf(cluster, 1)]).toEqual([SERVING_VERSION, LATEST_VERSION]);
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

test("a shard keeps the version of 0.5.0 until its last node is upgraded, which a connected client learns", () => {
  let oldest = SERVING_VERSION;
  const featureVersionOf = (node: number) => (node === 3 ? oldest : LATEST_VERSION);
  return inCluster({ shards: 1, featureVersionOf }, async (cluster) => {
    const session = cluster.node(1).session();
    const afterWrite = async () => {
      await cluster.runtime.settle(session.transact((tx) => tx.write("t", cities(0, 1))));
      await cluster.runtime.elapse(1000);
      return [versionOf(cluster, 0), declaresKeys(cluster.node(1).router, 0)];
    };
    expect(await afterWrite()).toEqual([SERVING_VERSION, false]);
    oldest = LATEST_VERSION;
    await restart(cluster, 3);
    expect(await afterWrite()).toEqual([LATEST_VERSION, true]);
  });
});
