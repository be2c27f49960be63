/** The rows in which a table differs from an earlier state, for a reader that keeps a copy. */
import { differenceOfRows, isWorthSending, type TableDifference } from "../table-rules/table-difference.ts";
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
