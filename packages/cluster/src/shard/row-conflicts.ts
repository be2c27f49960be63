/**
 * Finds the rows of a table that were changed after a timestamp (TX-37). The table's versions record this:
 * each has the keys of the rows that its commit has changed, unless that commit wrote the table as a whole.
 */

import type { CommitTimestamp, Version } from "@khonsu/core/isolation";
import { isSameKeyName } from "@khonsu/core/tables";
import { encodeBatches, fromChunks, type KeyValue, keysIn, toBatch } from "@khonsu/core/values";
import { changedRows, type RowsChange } from "./rows-change.ts";
import { aboutRows, type ShardValue } from "./shard-value.ts";
import { isRangeOutdated } from "./tables/table-queries.ts";
import type { Operation, RowsRead, RowsStep, ShardTransaction, VersionIdentity } from "./transaction.ts";
import type { Versions } from "./versions.ts";

export type RowsOperation = Extract<Operation, { kind: "rows" }>;

/** Rows of a step that a resolved conflict drops. */
export interface DroppedRows {
  readonly key: string;
  readonly step: number;
  /** Positions in ascending order. Deleted rows follow the rows that are put. */
  readonly rows: readonly number[];
}

const never = (): boolean => false;

/**
 * Whether a row was changed after `since`, by its key; null stands for a new row without a key. Rows have
 * conflict keys only for the column by which the table was last changed. For any other column, every change
 * of the table counts.
 *
 * @param since not below the GC threshold
 */
export function changedSince(
  versions: Versions,
  key: string,
  keyColumn: string,
  since: CommitTimestamp,
  changedBy = keysChangedBy,
): (row: KeyValue | null) => boolean {
  const newest = versions.newest(key);
  if (newest === undefined || newest.timestamp <= since) return never;
  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => true;
  const changed: ReadonlySet<KeyValue>[] = [];
  for (let at: Version<ShardValue> | undefined = newest; at !== undefined && at.timestamp > since; ) {
    const keys = changedBy(at);
    if (keys === undefined) return () => true;
    changed.push(keys);
    at = at.older;
  }
  return (row) => row !== null && changed.some((keys) => keys.has(row));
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
  let at = version;
  for (let count = 1; count < LOOKED_AT_MAX && at.older !== undefined; count++) {
    if (!isSameKeyName(at.older.value?.keyColumn, keyColumn)) break;
    const changed = keysChangedBy(at);
    if (changed === undefined || rows.some((row) => changed.has(row))) break;
    at = at.older;
  }
  return at.timestamp;
}

/** The keys of the rows that the commit has changed; undefined if it wrote the table as a whole. */
function keysChangedBy({ older, value }: Version<ShardValue>): ReadonlySet<KeyValue> | undefined {
  // An `ensure` installs the same value again.
  return value === older?.value ? undefined : value?.changedKeys();
}

/**
 * Like `keysChangedBy`, but also for the first change of a value by key. That counts as a write of the whole
 * table, but `ignore` still decides for each row.
 */
function keysFirstChangedBy(version: Version<ShardValue>): ReadonlySet<KeyValue> | undefined {
  const { older, value } = version;
  if (value === undefined || older?.value?.keyColumn !== undefined) return keysChangedBy(version);
  return value.keysChangedFrom(older?.value);
}

/** The positions of the rows in a step that another transaction has changed. @throws RowError */
export function conflictingRows(
  versions: Versions,
  { knowsTables, snapshot }: ShardTransaction,
  key: string,
  { keyColumn }: RowsOperation,
  step: RowsStep,
): readonly number[] {
  const { baseline } = step;
  if (baseline === undefined) return [];
  const since = baseline === "snapshot" ? snapshot : sinceVersion(versions, key, baseline);
  const changedBy = knowsTables === true && step.onConflict === "ignore" ? keysFirstChangedBy : keysChangedBy;
  const isChanged =
    since === undefined ? () => true : changedSince(versions, key, keyColumn, since, changedBy);
  if (isChanged === never) return [];
  const keys = keysOf(step.put, keyColumn).concat(keysOf(step.deleted, keyColumn));
  return keys.map((_, position) => position).filter((position) => isChanged(keys[position]!));
}

/**
 * The timestamp after which a change conflicts with a write that is based on a version of the table.
 * Undefined: the table was changed after that version and below the GC threshold, where replicas may have
 * purged the changes.
 */
function sinceVersion(
  versions: Versions,
  key: string,
  version: VersionIdentity,
): CommitTimestamp | undefined {
  const { floor } = versions;
  if (version > floor) return version;
  return versions.identityOf(versions.at(key, floor)) === version ? floor : undefined;
}

/** The operation's changes to the table, excluding the rows that were dropped. */
export function changesOf(
  key: string,
  { keyColumn, steps }: RowsOperation,
  dropped: readonly DroppedRows[],
  fit: (put: Uint8Array, step: RowsStep) => Uint8Array = (put) => put,
): RowsChange[] {
  return steps.flatMap((step, number) => {
    const { deleted, put } = step;
    const gone = dropped.find((rows) => rows.key === key && rows.step === number)?.rows;
    if (gone === undefined) return [{ keyColumn, put: put && fit(put, step), deleted }];
    const putCount = put === undefined ? 0 : changedRows(put).numRows;
    const left = put && without(put, gone);
    const kept = {
      keyColumn,
      put: left && fit(left, step),
      deleted:
        deleted &&
        without(
          deleted,
          gone.map((row) => row - putCount),
        ),
    };
    return kept.put === undefined && kept.deleted === undefined ? [] : [kept];
  });
}

/** The rows without those at some positions; undefined if none is left. */
function without(rows: Uint8Array, positions: readonly number[]): Uint8Array | undefined {
  const batch = changedRows(rows);
  const gone = new Set(positions);
  const kept = Array.from({ length: batch.numRows }, (_, row) => row).filter((row) => !gone.has(row));
  if (kept.length === 0) return undefined;
  return encodeBatches([toBatch(fromChunks(kept.map((row) => batch.slice(row, row + 1))))]);
}

function keysOf(rows: Uint8Array | undefined, keyColumn: string): (KeyValue | null)[] {
  if (rows === undefined) return [];
  return aboutRows(() => keysIn(changedRows(rows), keyColumn, ""));
}
