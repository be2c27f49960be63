/**
 * Shortens an undo log to what the open transactions need (RW-18, RW-19).
 *
 * To read, they need one record for each row between two snapshots. To be certified, they also need each
 * range that a row has passed through, and each key that was inserted and deleted again. Those records have
 * no bound, so the older ones go to a summary.
 */

import { withMissingCells } from "../../cells/cell.ts";
import type { OpenSnapshots } from "../../isolation/row-tracker.ts";
import type { IndexLayout } from "../indexes/index-layout.ts";
import { RecordsByKey } from "./records-by-key.ts";
import type { UndoRecord } from "./undo-record.ts";

interface Pruning extends OpenSnapshots {
  readonly indexes: readonly IndexLayout[];
  /** Only the commits before this one may be summarized. */
  readonly exactFrom: number;
  summarize(record: UndoRecord): void;
}

/** False if a record can be neither merged into an older one nor dropped. */
export function mayBePruned({ older, before, after }: UndoRecord): boolean {
  return older !== undefined || (before ?? after) === undefined;
}

/** The records that stay, some of them merged with later ones. Their links to each other are outdated. */
export function prunedRecords(records: readonly UndoRecord[], pruning: Pruning): UndoRecord[] {
  const { timestamps } = pruning;
  let end = 0;
  return timestamps.flatMap((snapshot, i) => {
    const next = timestamps[i + 1] ?? Number.POSITIVE_INFINITY;
    while (end < records.length && records[end]!.stamp.timestamp <= snapshot) end++;
    const start = end;
    while (end < records.length && records[end]!.stamp.timestamp <= next) end++;
    const between = records.slice(start, end);
    return between.length < 2 ? between : prunedAfter(snapshot, between, pruning);
  });
}

/** @param records those up to the next snapshot */
function prunedAfter(snapshot: number, records: readonly UndoRecord[], pruning: Pruning): UndoRecord[] {
  const { oldestCertified, hasReadCommitted, indexes, exactFrom, summarize } = pruning;
  const isCertified = snapshot >= oldestCertified;
  // A reader aborts only for a commit with an out-conflict up to its snapshot, so it never needs the summary.
  const maySummarize = ({ stamp: { timestamp, earliestOut } }: UndoRecord) =>
    timestamp < exactFrom && (earliestOut === 0 || earliestOut > snapshot);

  const tryMerge = (older: UndoRecord, record: UndoRecord): boolean => {
    const needsSummary = isCertified && movesEntries(record, indexes);
    if (needsSummary && !(maySummarize(older) && maySummarize(record))) return false;
    // A baseline may lie between snapshots, so the last change of a row keeps its timestamp, or its key.
    const isKeySummarized = needsSummary && (older.before ?? record.after) === undefined;
    if (isCertified && hasReadCommitted && record.isNewest && !isKeySummarized) return false;
    if (needsSummary) for (const each of [older, record]) summarize(each);
    older.before = older.before && withMissingCells(older.before, record.before!);
    older.after = record.after && withMissingCells(record.after, older.after!);
    return true;
  };

  const tryDrop = (record: UndoRecord): boolean => {
    if ((record.before ?? record.after) !== undefined || (isCertified && !maySummarize(record))) return false;
    if (isCertified) summarize(record);
    return true;
  };

  const merged: UndoRecord[] = [];
  const newestByKey = new RecordsByKey<UndoRecord>(indexes[0]!);
  for (const record of records) {
    const older = record.rowKey === null ? undefined : newestByKey.get(record.rowKey);
    if (older?.rowId === record.rowId && tryMerge(older, record)) continue;
    merged.push(record);
    if (record.rowKey !== null) newestByKey.set(record);
  }
  // The first record has the state of the table that the snapshot sees.
  return merged.filter((record, i) => i === 0 || !tryDrop(record));
}

function movesEntries({ before, after }: UndoRecord, indexes: readonly IndexLayout[]): boolean {
  if (before === undefined || after === undefined) return before !== after;
  const isChanged = (position: number) =>
    after[position] !== undefined && after[position] !== before[position];
  return indexes.some(({ positions }) => positions.some(isChanged));
}
