/**
 * Finds the commits of a shard between two timestamps, for watches (TX-28). Commits are not applied in
 * timestamp order, so only those up to the watermark are reported, because no new commit can get a timestamp
 * at or below it. The commits are read from the versions that are kept for snapshots. A watch can therefore
 * resume from any timestamp at or above the GC threshold, on any replica.
 */
import type { CommitTimestamp, KeyRange, Version } from "@khonsu/core/isolation";
import { isPartitionKey, isTextWithPartitioning } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { RowList } from "../values/row-list.ts";
import type { EpochRefusal } from "./read.ts";
import type { RowsChange } from "./rows-change.ts";
import type { ShardStateMachine } from "./state-machine.ts";
import { wholeRows } from "./tables/partial-records.ts";
import { byCodeUnits } from "./transaction.ts";
import type { ShardValue } from "./values/shard-value.ts";
import { readTableChunk } from "./values/table-chunks.ts";
import { previousOf } from "./values/table-version.ts";

export interface ChangedKey {
  readonly key: string;
  /**
   * Undefined: the key was deleted, or `rows` describes the changes to the value that the watch received
   * before.
   */
  readonly value: ShardValue | undefined;
  /** The row-level changes to a table. Undefined: the value was written as a whole. */
  readonly rows?: readonly RowsChange[] | undefined;
}

/** The changes of one commit in the shard, sorted by key. */
export interface ChangeSet {
  readonly timestamp: CommitTimestamp;
  readonly changes: readonly ChangedKey[];
}

export type ChangesResult =
  | {
      readonly kind: "changes";
      /** In timestamp order. */
      readonly commits: readonly ChangeSet[];
      /**
       * Everything up to this timestamp is reported. The next request starts here. More commits may be known
       * if these have many bytes.
       */
      readonly upTo: CommitTimestamp;
      /** Only for a watch that takes partitions: its range has a table whose rows may be in other shards. */
      readonly hasMarkers?: boolean | undefined;
    }
  | { readonly kind: "snapshot-too-old"; readonly floor: CommitTimestamp }
  | EpochRefusal;

/**
 * No commit is added to a response whose values have this many bytes. Each append to a key reports all of its
 * rows, so a response with all commits could be many times the size of the shard.
 */
const CHANGES_BYTES = 2 ** 20;

/**
 * The commits after `after`, up to the watermark, that changed a key in `range`. If they are large, only the
 * first of them.
 *
 * @param toldFrom the timestamp from which the watch has received changes, if it accepts row-level changes
 */
export function changesAfter(
  shard: ShardStateMachine,
  after: CommitTimestamp,
  range: KeyRange,
  epoch?: number,
  toldFrom?: CommitTimestamp,
  takesPartitions = false,
): ChangesResult {
  const refusal = shard.migration.refuse(epoch);
  if (refusal !== undefined) return refusal;
  const { versions, watermark } = shard;
  if (after < versions.gcThreshold) return { kind: "snapshot-too-old", floor: versions.gcThreshold };
  const commits: { readonly timestamp: CommitTimestamp; readonly changes: ChangedKey[] }[] = [];
  let upTo = watermark > after ? watermark : after;
  let bytes = 0;
  let hasMarkers = false;
  for (const version of versions.installedAfter(after, range)) {
    const { older, timestamp, value } = version;
    if (timestamp > watermark) break;
    // An `ensure` installs the same value again, and deleting an absent key installs nothing. Neither is a
    // change.
    if (value === older?.value || (!takesPartitions && isPartitionKey(version.key))) continue;
    if (timestamp !== commits.at(-1)?.timestamp) {
      if (bytes >= CHANGES_BYTES) {
        upTo = commits.at(-1)!.timestamp;
        break;
      }
      commits.push({ timestamp, changes: [] });
    }
    const change: ChangedKey =
      toldFrom === undefined ? { key: version.key, value } : describe(version, toldFrom);
    commits.at(-1)!.changes.push(change);
    bytes += sizeOf(change);
    hasMarkers ||= takesPartitions && isMarker(version.key, value);
  }
  for (const { changes } of commits) changes.sort((a, b) => byCodeUnits(a.key, b.key));
  return { kind: "changes", commits, upTo, ...(hasMarkers && { hasMarkers }) };
}

/** Whether a table in the range is partitioned at a timestamp, which must not be below the GC threshold. */
export function hasMarkersAt({ versions }: ShardStateMachine, range: KeyRange, at: CommitTimestamp): boolean {
  for (const { key } of versions.chainsIn(range)) if (isMarker(key, versions.at(key, at)?.value)) return true;
  return false;
}

function isMarker(key: string, value: ShardValue | undefined): boolean {
  return isTextWithPartitioning(value?.definition) && !isPartitionKey(key);
}

export function hasLargeValue(result: ChangesResult): boolean {
  const isLarge = ({ value }: ChangedKey) => value !== undefined && value.byteLength >= CHANGES_BYTES;
  return result.kind === "changes" && result.commits.some(({ changes }) => changes.some(isLarge));
}

/** The whole table is reported once, and afterwards only its changed rows. */
function describe(version: Version<ShardValue>, toldFrom: CommitTimestamp): ChangedKey {
  const [{ key, value }, older] = [version, previousOf(version)];
  const rows = value?.changes()?.map((change) => inArrow(change, value));
  if (rows === undefined) return { key, value, rows: appendedRows(older?.value, value) };
  // The watch has not seen the version of an `ensure`, but may have seen the one that it repeats.
  let told = older;
  while (told?.older !== undefined && told.older.value === told.value) told = told.older;
  const isReported = told !== undefined && told.timestamp > toldFrom && told.value?.isByRow === true;
  return { key, value: isReported ? undefined : value, rows };
}

/** The change without change records. The client of a watch needs batches. */
function inArrow({ deleted, keyColumn, put }: RowsChange, table: ShardValue): RowsChange {
  const convert = (bytes: Uint8Array) =>
    RowList.isRecord(bytes) ? encodeBatches([wholeRows(bytes, table)]) : bytes;
  return { keyColumn, put: put && convert(put), deleted: deleted && convert(deleted) };
}

/**
 * The rows that were appended to a table with a key column. They are sent with the whole value, because a
 * watch would apply them by key, which an append does not.
 */
function appendedRows(
  before: ShardValue | undefined,
  value: ShardValue | undefined,
): readonly RowsChange[] | undefined {
  const keyColumn = before?.keyColumn;
  if (before === undefined || keyColumn === undefined) return undefined;
  const added = value?.chunksAfter(before);
  if (added === undefined || added.some((chunk) => readTableChunk(chunk) !== undefined)) return undefined;
  return added.map((put) => ({ keyColumn, put, deleted: undefined }));
}

/**
 * The approximate size in a response. Deletions and changed rows count too, or a response could have any
 * size.
 */
function sizeOf({ key, rows = [], value }: ChangedKey): number {
  const rowBytes = rows.reduce(
    (sum, { deleted, put }) => sum + (put?.length ?? 0) + (deleted?.length ?? 0),
    0,
  );
  return key.length + rowBytes + (value?.byteLength ?? 0);
}
