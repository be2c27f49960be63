/**
 * Finds the rows of a table that were changed after a timestamp (TX-37). Its versions show whether a commit
 * wrote it as a whole, and its undo log shows which rows the others have changed.
 */

import { isKhonsuError } from "@khonsu/core";
import { BEFORE_ANY, type CommitTimestamp, type Version } from "@khonsu/core/isolation";
import { isSameKeyName } from "@khonsu/core/tables";
import { encodeBatches, fromChunks, gatherRows, hasDictionaries, type KeyValue } from "@khonsu/core/values";
import { RowList } from "../values/row-list.ts";
import { toBatch } from "../values/stored-value.ts";
import { APPENDED_KEYS_VERSION } from "./feature-versions.ts";
import { chunksAfterCompaction } from "./legacy/compaction.ts";
import { firstChangedSince } from "./legacy/first-change.ts";
import { wrapRowErrors } from "./row-error.ts";
import { changedRows, keysOfChange, listOf, type RowsChange } from "./rows-change.ts";
import { isRangeOutdated } from "./tables/table-queries.ts";
import type { KeyOperation, RowsRead, RowsStep, ShardTransaction, VersionIdentity } from "./transaction.ts";
import type { ShardValue } from "./values/shard-value.ts";
import { readTableChunk } from "./values/table-chunks.ts";
import {
  earlierCommitsOf,
  earlierOf,
  firstTimestampOf,
  isByRow,
  previousOf,
  writesAfter,
} from "./values/table-version.ts";
import type { Versions } from "./versions.ts";

export type RowsOperation = Extract<KeyOperation, { kind: "rows" }>;

/** Rows of a step that a resolved conflict drops. */
export interface DroppedRows {
  readonly key: string;
  readonly step: number;
  /** Positions in ascending order. Deleted rows follow the rows that are put. */
  readonly rows: readonly number[];
}

const never = (): boolean => false;

/**
 * Whether a row was changed after `since`, by its key; null stands for a new row without a key. Rows are told
 * apart only by the column by which the table was last changed. For any other column, every change of the
 * table counts.
 *
 * @param since not below the GC threshold
 */
export function changedSince(
  versions: Versions,
  key: string,
  keyColumn: string,
  since: CommitTimestamp,
): (row: KeyValue | null) => boolean {
  const newest = versions.newest(key);
  if (newest === undefined || newest.timestamp <= since) return never;
  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => true;
  const isWritten = writesAfter(newest, since);
  if (isWritten !== undefined) return (row) => row !== null && isWritten(row);
  let at: Version<ShardValue> | undefined = newest;
  for (; at !== undefined && at.timestamp > since; at = earlierOf(at, since))
    if (!isByRow(at)) return () => true;
  const isChanged = changedBetween(at, newest);
  return (row) => row !== null && isChanged(row);
}

/**
 * Tests whether a row was changed after one version up to another, all of which are `isByRow`. The undo log
 * ends where this replica has copied or restored the table. The chunks give the same verdict (TX-41).
 */
function changedBetween(
  older: Version<ShardValue> | undefined,
  newer: Version<ShardValue>,
): (row: KeyValue) => boolean {
  const isLogged = newer.value!.writesSince(older?.value);
  if (isLogged !== undefined) return isLogged;
  const since = older?.timestamp ?? BEFORE_ANY;
  const tests: ((row: KeyValue) => boolean)[] = [];
  for (let at: typeof older = newer; at !== undefined && at.timestamp > since;) {
    const value = at.value!;
    at = earlierOf(at, since);
    tests.push(value.writesSince(at?.value) ?? ((row) => value.changedKeys()!.has(row)));
  }
  // The oldest test unpacks the undo records for all others, which would each rebuild the log (TX-68).
  tests.reverse();
  return (row) => tests.some((isChanged) => isChanged(row));
}

/** Whether some of the rows were changed after `since`, which is not below the GC threshold. */
export function isOutdated(
  versions: Versions,
  { key, keyColumn, rows, query }: RowsRead,
  since: CommitTimestamp,
): boolean {
  if (rows.length > 0) return rows.some(changedSince(versions, key, keyColumn, since));
  // Only a write of the whole table can change its definition.
  return query === ""
    ? changedSince(versions, key, keyColumn, since)(null)
    : isRangeOutdated(versions, key, query!, since);
}

/** The maximum number of versions examined to find the timestamp since which rows are unchanged. */
const LOOKED_AT_MAX = 32;

/** A timestamp since which none of the rows has changed, up to the `version` that contains them. */
export function unchangedSince(
  version: Version<ShardValue>,
  keyColumn: string,
  rows: readonly KeyValue[],
): CommitTimestamp {
  const skipped = earlierCommitsOf(version) - (LOOKED_AT_MAX - 1);
  if (skipped >= 0 && isSameKeyName(version.value!.keyColumn, keyColumn)) {
    const since = firstTimestampOf(version, skipped);
    const isWritten = writesAfter(version, since);
    if (isWritten !== undefined && !rows.some(isWritten)) return since;
  }
  let at = version;
  for (let left = LOOKED_AT_MAX - 1; left > 0 && isByRow(at);) {
    const count = Math.min(left, earlierCommitsOf(at)) || 1;
    const earlier = previousOf(at, count);
    if (earlier === undefined || !isSameKeyName(earlier.value?.keyColumn, keyColumn)) break;
    at = earlier;
    left -= count;
  }
  if (at === version || !rows.some(changedBetween(at, version))) return at.timestamp;
  let last = version;
  while (last.timestamp > at.timestamp) {
    const previous = previousOf(last)!;
    if (rows.some(changedBetween(previous, last))) break;
    last = previous;
  }
  return last.timestamp;
}

/**
 * TX-45: like `changedSince` for the rows with the keys `wanted`, but a commit that only added or merged rows
 * counts for these alone. `ignore` would otherwise drop rows that nobody else has written.
 */
function writtenSince(
  newest: Version<ShardValue> | undefined,
  keyColumn: string,
  since: CommitTimestamp,
  wanted: ReadonlySet<KeyValue | null>,
): (row: KeyValue | null) => boolean {
  // An append may have more rows than a set can hold.
  const written = new Set<KeyValue | null>();
  const tests: ((row: KeyValue) => boolean)[] = [];
  const isByKey = (at: Version<ShardValue>) =>
    at.timestamp > since && isSameKeyName(at.value?.keyColumn, keyColumn) && isByRow(at);
  for (let at = newest; at !== undefined && at.timestamp > since;) {
    const last: Version<ShardValue> = at;
    while (at !== undefined && isByKey(at)) at = earlierOf(at, since);
    if (at !== last) {
      tests.push(changedBetween(at, last));
      continue;
    }
    const rows = keysAddedBy(last, keyColumn);
    if (rows === undefined) return () => true;
    for (const row of rows) if (wanted.has(row)) written.add(row);
    at = previousOf(last);
  }
  // As in `changedBetween`.
  tests.reverse();
  return (row) => row !== null && (written.has(row) || tests.some((isChanged) => isChanged(row)));
}

/**
 * The keys of the rows that the commit has appended, or changed by `keyColumn`. Undefined if it did anything
 * else. A commit that creates the value counts as an append.
 */
function keysAddedBy(version: Version<ShardValue>, keyColumn: string): KeyValue[] | undefined {
  const [older, value] = [previousOf(version), version.value];
  const chunks =
    older?.value === undefined
      ? value?.chunks()
      : value && (value.chunksAfter(older.value) ?? chunksAfterCompaction(value.chunks(), older.value.hash));
  if (chunks === undefined || chunks.length === 0) return undefined;
  const changes: RowsChange[] = [];
  for (const bytes of chunks) {
    const chunk = readTableChunk(bytes);
    // A put may hold any bytes, but only an Arrow stream is rows there.
    if (RowList.isRecord(bytes)) return undefined;
    if (chunk === undefined) changes.push({ keyColumn, put: bytes, deleted: undefined });
    else if (chunk.kind === "definition" || chunk.kind === "table") return undefined;
    else if (isSameKeyName(chunk.keyColumn, keyColumn)) changes.push(chunk);
    else return undefined;
  }
  try {
    return changes.flatMap(keysOfChange);
  } catch (error) {
    // The other transaction has created a value without such keys.
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

/**
 * The positions of the rows in a step that another transaction has changed.
 *
 * @param version the feature version of the shard
 * @throws RowError
 */
export function conflictingRows(
  versions: Versions,
  { supportsTables, snapshot }: ShardTransaction,
  key: string,
  { keyColumn }: RowsOperation,
  step: RowsStep,
  version: number,
): readonly number[] {
  const { baseline } = step;
  if (baseline === undefined) return [];
  const since = baseline === "snapshot" ? snapshot : sinceVersion(versions, key, baseline);
  const newest = versions.newest(key);
  if (since !== undefined && (newest === undefined || newest.timestamp <= since)) return [];
  const keys = [...keysOf(step.put, keyColumn), ...keysOf(step.deleted, keyColumn)];
  if (since === undefined) return [...keys.keys()];
  let isChanged: (row: KeyValue | null) => boolean;
  if (step.onConflict === "ignore" && version >= APPENDED_KEYS_VERSION)
    isChanged = writtenSince(newest, keyColumn, since, new Set(keys));
  else if (step.onConflict === "ignore" && supportsTables === true)
    isChanged = firstChangedSince(newest!, keyColumn, since);
  else isChanged = changedSince(versions, key, keyColumn, since);
  const positions: number[] = [];
  for (let position = 0; position < keys.length; position++)
    if (isChanged(keys[position]!)) positions.push(position);
  return positions;
}

/**
 * RW-4: whether the table has got another definition since the baseline of a step. Such a commit counts as a
 * write of every row, so `ignore` would drop rows that nobody else has written. It is false for the
 * transactions of clients before 0.6.0, which keep that verdict.
 */
export function isRedefinedAfter(
  versions: Versions,
  { declaresKeys, snapshot }: ShardTransaction,
  key: string,
  { baseline }: RowsStep,
): boolean {
  if (declaresKeys !== true || baseline === undefined) return false;
  const since = baseline === "snapshot" ? snapshot : sinceVersion(versions, key, baseline);
  const definition = versions.newest(key)?.value?.definition;
  return since === undefined || versions.at(key, since)?.value?.definition !== definition;
}

/**
 * The timestamp after which a change conflicts with a write that is based on a version of the table.
 * Undefined: the table was changed after that version and below the GC threshold, where replicas may have
 * purged the changes.
 */
export function sinceVersion(
  versions: Versions,
  key: string,
  version: VersionIdentity,
): CommitTimestamp | undefined {
  const { gcThreshold } = versions;
  if (version > gcThreshold) return version;
  return versions.identityOf(versions.at(key, gcThreshold)) === version ? gcThreshold : undefined;
}

/** The steps of an operation without the rows that were dropped, and without those that have lost all. */
export function keptSteps(
  key: string,
  { steps }: RowsOperation,
  dropped: readonly DroppedRows[],
): readonly RowsStep[] {
  if (dropped.length === 0) return steps;
  return steps.flatMap((step, number) => {
    const gone = dropped.find((rows) => rows.key === key && rows.step === number)?.rows;
    if (gone === undefined) return step;
    const putCount = step.put === undefined ? 0 : changedRows(step.put).numRows;
    const put = step.put && without(step.put, gone, 0);
    const deleted = step.deleted && without(step.deleted, gone, putCount);
    return put === undefined && deleted === undefined ? [] : { ...step, put, deleted };
  });
}

/** The rows without those at some positions, which count from `first`; undefined if none is left. */
function without(rows: Uint8Array, positions: readonly number[], first: number): Uint8Array | undefined {
  const batch = changedRows(rows);
  const gone = new Set(positions);
  const kept = Array.from({ length: batch.numRows }, (_, row) => row).filter((row) => !gone.has(first + row));
  if (kept.length === 0) return undefined;
  // Replicas of all releases hash these bytes, and a dictionary's order depends on how rows are combined.
  if (kept.length === 1 || hasDictionaries(batch.schema))
    return encodeBatches([toBatch(fromChunks(kept.map((row) => batch.slice(row, row + 1))))]);
  const ranges = kept.map((start) => ({ source: 0, start, length: 1 }));
  return encodeBatches([gatherRows(batch, [batch], ranges)]);
}

function keysOf(rows: Uint8Array | undefined, keyColumn: string): (KeyValue | null)[] {
  if (rows === undefined) return [];
  return wrapRowErrors(() => listOf(rows).keys(keyColumn, ""));
}
