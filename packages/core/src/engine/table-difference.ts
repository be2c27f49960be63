/** The rows in which a table differs from an earlier state, for a reader that keeps a copy. */

import type { RecordBatch } from "apache-arrow";
import { CHUNK_BITS, OFFSET_MASK } from "./rows/chunk.ts";
import type { RowStore } from "./rows/row-store.ts";
import type { Table } from "./table.ts";

/**
 * Undefined if the table has not kept the commits in between, or if reading all rows costs less.
 *
 * @param since as for `TableHistory.feedAfter`
 */
export function differenceAfter(
  table: Table,
  since: number | undefined,
  snapshot: number,
): TableDifference | undefined {
  const commits = table.history.feedAfter(since)?.filter(({ timestamp }) => timestamp <= snapshot);
  if (commits === undefined || commits.length === 0) return undefined;
  const rows = table.rowsAt(snapshot);
  const { addedFrom } = commits[0]!;
  const changed = [...new Set(commits.flatMap(({ rowIds }) => rowIds))].filter((rowId) => rowId < addedFrom);
  if (!isWorthSending(changed.length + rows.nextRowId - addedFrom, rows.numRows)) return undefined;
  return differenceOfRows(rows, changed, addedFrom);
}

/** Positions count the rows of the earlier version, and ascend. The other rows keep their order. */
export interface TableDifference {
  readonly updated: readonly number[];
  readonly deleted: readonly number[];
  /** The new values of the updated rows, followed by the rows that were added at the end. */
  readonly rows: RecordBatch;
}

/** Larger differences are not reported: this many rows, and a quarter of the table. */
const ROWS_ALWAYS = 64;
const CHANGED_SHARE = 0.25;

export function isWorthSending(changedRows: number, tableRows: number): boolean {
  return changedRows <= ROWS_ALWAYS + tableRows * CHANGED_SHARE;
}

/** @param changed the ids of the rows that were replaced or deleted, and maybe of some that were added */
export function differenceOfRows(
  rows: RowStore,
  changed: Iterable<number>,
  addedFrom: number,
): TableDifference {
  const rowIds = [...changed].filter((rowId) => rowId < addedFrom).sort((a, b) => a - b);
  const [updated, deleted, present]: [number[], number[], number[]] = [[], [], []];
  for (const [i, position] of positionsOf(rows, rowIds).entries()) {
    const isPresent = rows.has(rowIds[i]!);
    (isPresent ? updated : deleted).push(position + deleted.length);
    if (isPresent) present.push(rowIds[i]!);
  }
  for (let rowId = addedFrom; rowId < rows.nextRowId; rowId++) if (rows.has(rowId)) present.push(rowId);
  return { updated, deleted, rows: rows.batchOfRows(present.map((rowId) => rows.row(rowId))) };
}

/** The position of each row among all rows. The id -1 stands for an absent row, and gives -1. @internal */
export function positionsOfRows(rows: RowStore, rowIds: readonly number[]): number[] {
  const ascending = rowIds.filter((rowId) => rowId >= 0).sort((a, b) => a - b);
  const byId = new Map(positionsOf(rows, ascending).map((position, i) => [ascending[i]!, position]));
  return rowIds.map((rowId) => byId.get(rowId) ?? -1);
}

/** For each of the ascending row ids, the number of rows with a lower one. */
function positionsOf(rows: RowStore, rowIds: readonly number[]): number[] {
  const numbers = rows.chunkNumbers();
  let [passed, before] = [0, 0];
  let offsets: ArrayLike<number> | undefined;
  let within = 0;
  return rowIds.map((rowId) => {
    for (; passed < numbers.length && numbers[passed]! < rowId >>> CHUNK_BITS; passed++) {
      before += rows.chunks[numbers[passed]!]!.numRows;
      [offsets, within] = [undefined, 0];
    }
    if (numbers[passed] !== rowId >>> CHUNK_BITS) return before;
    offsets ??= rows.chunks[numbers[passed]!]!.offsets();
    while (within < offsets.length && offsets[within]! < (rowId & OFFSET_MASK)) within++;
    return before + within;
  });
}
