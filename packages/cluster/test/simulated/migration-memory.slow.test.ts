// Tests that a key migration begins only if every replica of its target has room for the keys (SH-24).

import type { MemoryEstimate } from "@khonsu/cluster";
import { migrationsOf } from "@khonsu/cluster/internal";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const MIB = 2 ** 20;
const rows = tableFromArrays({ bytes: new Uint8Array(MIB / 2) });
const migrations = ({ directory }: TestCluster) => migrationsOf(directory.state!);

/** Starts to split a shard in which `key` has 5 MiB. `ODD` moves. `full` has the nodes without memory. */
function splitting(key: string, run: (cluster: TestCluster, full: Set<number>) => Promise<void>) {
  const full = new Set<number>();
  const hasMemoryFor = (_: MemoryEstimate, node: number) => !full.has(node);
  return inCluster({ shards: 1, hasMemoryFor }, async (cluster) => {
    const session = cluster.node(1).session();
    for (let i = 0; i < 10; i++) await cluster.runtime.settle(session.transact((tx) => tx.append(key, rows)));
    await cluster.runtime.settle(cluster.members[0]!.changeShards({ kind: "split", shard: 0 }));
    await run(cluster, full);
  });
}

test.each([1, 2, 3])("a split waits for memory on node %i, and reports it", (node) =>
  splitting(ODD, async (cluster, full) => {
    full.add(node);
    await cluster.runtime.elapse(21_000);
    expect(cluster.members.flatMap(({ stalledMigration }) => stalledMigration?.cause ?? [])).toEqual([
      `node ${node} lacks the memory or disk space for a copy of the keys (6 MiB, 1 in the heap)`,
    ]);
    expect(cluster.node(node).replicaOf(1)!.log.machine.versions.byteLength).toBe(0);
    const session = cluster.node(1).session();
    await cluster.runtime.settle(session.transact((tx) => tx.write(EVEN, batch(1))));
    full.clear();
    await cluster.until(() => migrations(cluster).done.length === 1);
  }),
);

test("a waiting split can be cancelled", () =>
  splitting(ODD, async (cluster, full) => {
    full.add(1);
    await cluster.runtime.elapse(3000);
    await cluster.runtime.settle(cluster.members[0]!.changeShards({ kind: "cancel" }));
    await cluster.runtime.elapse(6000);
    expect(migrations(cluster)).toMatchObject({ done: [], inFlight: undefined });
  }));

test("keys that stay need no memory", () =>
  splitting(EVEN, async (cluster, full) => {
    full.add(1);
    await cluster.runtime.elapse(5000);
    expect(migrations(cluster).done).toHaveLength(1);
  }));

test("a copy that has begun is not counted again", () =>
  splitting(ODD, async (cluster, full) => {
    await cluster.until(() => (cluster.node(1).replicaOf(1)?.log.machine.versions.byteLength ?? 0) > 0);
    expect(migrations(cluster).done).toHaveLength(0);
    full.add(1);
    await cluster.runtime.elapse(5000);
    expect(migrations(cluster).done).toHaveLength(1);
  }));

/** A node that does not run the migration. */
const followerOf = (cluster: TestCluster) => (cluster.leaderOf(0)! % 3) + 1;

test.each([
  ["that has reported no room", 7000, 15_000],
  ["that opens its replica late", 0, 3000],
])("a split waits for a silent node %s", (_, crashMs, silentMs) =>
  splitting(ODD, async (cluster, full) => {
    full.add(1).add(2).add(3);
    await cluster.runtime.elapse(crashMs);
    const node = followerOf(cluster);
    full.clear();
    full.add(node);
    cluster.crash(node);
    await cluster.runtime.elapse(silentMs);
    await cluster.runtime.settle(cluster.start(node));
    await cluster.runtime.elapse(10_000);
    expect(migrations(cluster).done).toHaveLength(0);
  }),
);

test("a stopped node does not prevent a split", () =>
  splitting(ODD, async (cluster) => {
    cluster.crash(followerOf(cluster));
    await cluster.runtime.elapse(15_000);
    expect(migrations(cluster).done).toHaveLength(1);
  }));
