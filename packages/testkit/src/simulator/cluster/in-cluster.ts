// Provides a test with a cluster of three nodes and two shards, and with values to write.

import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { LiveKeyMap, migrationsOf, type ShardChange } from "@khonsu/cluster/internal";
import type { ScanOptions } from "@khonsu/core";
import { type RecordBatch, tableFromArrays } from "@khonsu/core/apache-arrow";
import { isSettled } from "./check-members.ts";
import { TestCluster, type TestClusterOptions } from "./test-cluster.ts";

/** A key of each of the two shards. */
export const EVEN = "b";
export const ODD = "a";

export const batch = (value: number): RecordBatch =>
  tableFromArrays({ id: Int32Array.of(1), value: Int32Array.of(value) }).batches[0]!;

export const numberIn = (found: RecordBatch | undefined): number => Number(found?.getChild("value")?.get(0));

export async function scanKeys(tx: ClusterTransaction, options?: ScanOptions): Promise<string[]> {
  const keys: string[] = [];
  for await (const [key] of tx.scan(options)) keys.push(key);
  return keys;
}

export async function inCluster(
  options: Partial<TestClusterOptions>,
  run: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  const cluster = await TestCluster.open({ seed: 1, nodes: 3, shards: 2, ...options });
  try {
    await run(cluster);
  } finally {
    cluster.close();
  }
}

/** Splits or merges shards, and waits until all nodes know that it is done. */
export async function migration(cluster: TestCluster, change: ShardChange): Promise<void> {
  const done = () => migrationsOf(cluster.directory.state!).done.length;
  const before = done();
  await cluster.runtime.settle(cluster.members[0]!.changeShards(change));
  await cluster.until(() => done() > before && isSettled(cluster));
}

/** The session of a client outside the cluster. It learns of later migrations only from responses. */
export function outsideSession(cluster: TestCluster): ClusterSession {
  const { clock, coordinators: coordinator, router } = cluster.node(1);
  const shards = { placement: new LiveKeyMap(router.placement.keys!), ask: router.ask.bind(router) };
  return new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime });
}
