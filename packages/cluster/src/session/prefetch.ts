/**
 * The rows that an attempt fetches before its body runs: those that the previous attempt has read. Each round
 * trip of a lock's holder delays all transactions that wait for the lock.
 */
import { type AdvisoryLockRequest, LOCK_SHARD } from "../locks/advisory-locks.ts";
import { LOCK_READS_VERSION, type RowsRead } from "../shard/transaction.ts";
import type { ClusterState } from "./cluster-state.ts";
import { reportedVersion } from "./feature-versions.ts";
import { READS_MAX } from "./row-requests.ts";

/** One read for each row. */
export function rowsToPrefetch(former: ClusterState): readonly RowsRead[] {
  // A prefetch takes the snapshot early. That may have caused the conflict, if the body reads late.
  if (former.isolation === "read-committed" || former.hasPrefetchedRows) return [];
  const tables = former.reads.rows.of((key) => former.supportsTables(key)) ?? [];
  if (tables.reduce((count, { rows }) => count + rows.length, 0) > READS_MAX) return [];
  return tables.flatMap(({ key, keyColumn, rows }) =>
    rows.map((row) => former.withFormat({ key, keyColumn, rows: [row], query: "" })),
  );
}

/** TX-57: the rows come with the lock if its shard serves all reads, and so may choose the snapshot. */
export function prefetchWithLock(
  former: ClusterState,
  rows: readonly RowsRead[],
): AdvisoryLockRequest["prefetch"] {
  if (rows.length === 0 || reportedVersion(former.host.shards, LOCK_SHARD) < LOCK_READS_VERSION)
    return undefined;
  const epoch = former.followKeys()?.epochOf(LOCK_SHARD);
  return former.reads.shards().every((shard) => shard === LOCK_SHARD) ? { rows, epoch } : undefined;
}
