/** Compares the reads of a transaction with the ranges of its certified snapshot (TX-21). */
import type { KeyRange } from "@khonsu/core/isolation";
import type { ClusterState } from "../cluster-state.ts";
import type { ReadLog } from "../read-log.ts";

/** Whether the transaction has read only what was certified for its snapshot. */
export function isWithinCertified(state: ClusterState): boolean {
  const { certifiedSnapshot: certified, reads } = state;
  if (certified === undefined || state.followKeys() !== certified.keys) return false;
  const isInShards = reads.shards().every((shard) => certified.shards.includes(shard));
  const isCovered = (read: KeyRange) =>
    certified.ranges.some((range) => read.low >= range.low && endsWithin(read, range));
  return isInShards && rangesOf(reads).every(isCovered);
}

/** A read of rows counts as one of the whole table. */
export function rangesOf(reads: ReadLog): KeyRange[] {
  const points = [...reads.keys(), ...reads.rows.keys()].map((key) => ({
    low: key,
    high: key,
    isHighIncluded: true,
  }));
  return [...points, ...reads.shards().flatMap((shard) => reads.rangesOf(shard))];
}

export function endsWithin(inner: KeyRange, { high, isHighIncluded }: KeyRange): boolean {
  if (high === undefined || inner.high === undefined) return high === undefined;
  return inner.high === high ? isHighIncluded || !inner.isHighIncluded : inner.high < high;
}
