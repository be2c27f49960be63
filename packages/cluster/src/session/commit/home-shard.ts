import { isLargeChange } from "../../shard/tables/precomputed.ts";
import { changesDefinition, type ShardTransaction, type Write } from "../../shard/transaction.ts";
import { uploadedBytes } from "../../shard/uploads/payloads.ts";
import type { ClusterState } from "../cluster-state.ts";
import { contentionOf } from "../locks/lock-names.ts";

/**
 * Chooses the transaction's home shard, which takes no locks. For a call of an app it is the shard of the
 * route, whose outcomes then stay free if another shard fails. Otherwise it is that of the most contended key
 * or row. Ties go to the key that was written first, and without writes to the lowest shard.
 */
export function homeOf(tx: ClusterState, requests: ReadonlyMap<number, ShardTransaction>): number {
  if (requests.size === 1) return requests.keys().next().value!;
  const slowest = slowestShardOf(tx, requests);
  if (slowest !== undefined) return slowest;
  const partition = tx.confinement?.partition;
  const routed = partition === undefined ? undefined : tx.host.shards.placement.shardOf(partition);
  if (routed !== undefined && requests.has(routed)) return routed;
  let [home, most] = [Math.min(...requests.keys()), -1];
  for (const entry of tx.writes.entries) {
    const wanted = contentionOf(entry, tx.host.advisoryLocks);
    if (wanted <= most) continue;
    for (const [shard, { writes }] of requests) {
      if (writes.some((write) => write.key === entry.key)) [home, most] = [shard, wanted];
    }
  }
  return home;
}

/**
 * TB-13: a prepare has a timeout, and changes many rows in one step with a lock for each. So the home is the
 * shard with the most uploaded bytes, or else the most rows to index, or else a large change.
 */
function slowestShardOf(
  tx: ClusterState,
  requests: ReadonlyMap<number, ShardTransaction>,
): number | undefined {
  const indexedRows = (write: Write) =>
    changesDefinition(write) ? (tx.tables.knownRowCount(write.key) ?? 0) : 0;
  return (
    shardWithMost(requests, uploadedBytes) ??
    shardWithMost(requests, ({ writes }) =>
      writes.reduce((most, each) => Math.max(most, indexedRows(each)), 0),
    ) ??
    shardWithMost(requests, ({ writes }) => Number(writes.some(isLargeChange)))
  );
}

/** The first of equal ones. Undefined if each has none. */
function shardWithMost(
  requests: ReadonlyMap<number, ShardTransaction>,
  amountOf: (request: ShardTransaction) => number,
): number | undefined {
  let found: number | undefined;
  let most = 0;
  for (const [shard, request] of requests) {
    const amount = amountOf(request);
    if (amount > most) [found, most] = [shard, amount];
  }
  return found;
}
