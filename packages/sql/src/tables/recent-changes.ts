/** The last changes of a table's copy, from which a query of an earlier snapshot gets its own rows back. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { TableDifference } from "@khonsu/core/tables";
import { takeRows } from "../batches/merge-rows.ts";

/** Undoing more rows for each query costs more than a second copy. */
const ROWS_MAX = 1024;

/** A step from one version of the copy to the next, which has deleted no row. */
export interface RecentChange {
  readonly from: number;
  readonly rowsBefore: number;
  readonly updated: readonly number[];
}

/** A deleted row cannot return to its position, so a deletion makes all earlier changes final. */
export function withChange(
  changes: readonly RecentChange[],
  change: Omit<RecentChange, "updated">,
  { deleted, rows, updated }: TableDifference,
): readonly RecentChange[] {
  if (deleted.length > 0 || rows.numRows > ROWS_MAX) return [];
  const all = [...changes, { ...change, updated }];
  const rowsAfter = change.rowsBefore + rows.numRows - updated.length;
  let count = 0;
  const isTooOld = (each: RecentChange) => {
    count += Math.max(1, each.updated.length);
    return count + rowsAfter - each.rowsBefore > ROWS_MAX;
  };
  return all.slice(all.findLastIndex(isTooOld) + 1);
}

/** The changes that the copy may have got after a version; undefined if they are not all known. */
export function changesAfter(
  changes: readonly RecentChange[],
  version: number,
): readonly RecentChange[] | undefined {
  const first = changes.findLastIndex(({ from }) => from <= version);
  return first < 0 ? undefined : changes.slice(first);
}

/**
 * What turns the copy into an earlier version. The rows that the changes have added are replaced, since the
 * version may lie within the first change.
 *
 * @param changes the result of `changesAfter`
 * @param batches the rows of that version
 * @param rows the number of rows of the copy
 */
export function undoing(
  changes: readonly RecentChange[],
  batches: readonly RecordBatch[],
  rows: number,
): TableDifference {
  const kept = changes[0]!.rowsBefore;
  const all = new Set(changes.flatMap(({ updated }) => updated));
  const updated = [...all].filter((position) => position < kept).sort((a, b) => a - b);
  const upTo = (end: number) => Array.from({ length: end - kept }, (_, i) => kept + i);
  const own = upTo(batches.reduce((sum, { numRows }) => sum + numRows, 0));
  return { updated, deleted: upTo(rows), rows: takeRows(batches, [...updated, ...own]) };
}
