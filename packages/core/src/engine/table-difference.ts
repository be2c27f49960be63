/** The rows in which a table differs from an earlier state, for a reader that keeps a copy. */
import { isWorthSending, type TableDifference } from "../table-rules/table-difference.ts";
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
  changed.sort((a, b) => a - b);
  const [updated, deleted, present]: [number[], number[], number[]] = [[], [], []];
  for (const [i, position] of positionsOf(rows, changed).entries()) {
    const isPresent = rows.has(changed[i]!);
    (isPresent ? updated : deleted).push(position + deleted.length);
    if (isPresent) present.push(changed[i]!);
  }
  for (let rowId = addedFrom; rowId < rows.nextRowId; rowId++) if (rows.has(rowId)) present.push(rowId);
  return { updated, deleted, rows: rows.batchOfRows(present.map((rowId) => rows.row(rowId))) };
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
