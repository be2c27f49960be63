/**
 * TX-71: spares a strict reader of one shard its validation.
 *
 * 1. Its first read is served behind a read index, at the shard's clock. That state was the newest one at
 *    some moment after the transaction began.
 * 2. The response names the keys that prepared transactions write. Their homes may commit them at any time,
 *    at a timestamp on either side of the snapshot. No other commit can change what the snapshot shows.
 * 3. If the transaction reads none of those keys, and no other shard, then all that it has read was the
 *    newest at that moment. It is serialized there, however long it runs.
 *
 * Waiting for a prepared transaction would not do. The reader could see it, and miss a commit that had ended
 * before one of that transaction's predecessors began.
 *
 * A transaction need not declare that it only reads, so writers take such a snapshot too. It tells them which
 * commits are their rivals: all later ones, except those of the prepared transactions (TX-60).
 */
import { type CommitTimestamp, contains } from "@khonsu/core/isolation";
import type { KeyTable } from "../../placement/placement.ts";
import type { Part } from "../parts.ts";
import type { ReadLog } from "../read-log.ts";

export interface FreshSnapshot {
  /** The shard, and the key map by which it was asked. */
  readonly part: Part;
  readonly at: CommitTimestamp;
  readonly preparedKeys: readonly string[];
}

/** @param keys the current key map, by which `reads` are grouped */
export function coversReads(
  { part, preparedKeys }: FreshSnapshot,
  reads: ReadLog,
  keys: KeyTable | undefined,
): boolean {
  if (keys !== part.keys || reads.shards().some((shard) => shard !== part.shard)) return false;
  if (preparedKeys.length === 0) return true;
  const [tables, ranges] = [new Set(reads.rows.keys()), reads.rangesOf(part.shard)];
  const isRead = (key: string) =>
    tables.has(key) || reads.get(key) !== undefined || ranges.some((range) => contains(range, key));
  return !preparedKeys.some(isRead);
}

/** Whether no commit above the snapshot that changes a written key of `part` can have preceded its read. */
export function coversWrites(
  { part: { epoch, shard }, preparedKeys }: FreshSnapshot,
  part: Part,
  writes: { get(key: string): unknown },
): boolean {
  const isSamePart = shard === part.shard && (epoch ?? 0) === (part.epoch ?? 0);
  return isSamePart && preparedKeys.every((key) => writes.get(key) === undefined);
}
