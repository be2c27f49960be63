/**
 * IS-5: a read of a range also depends on the transaction's own changes that it does not return: those that
 * it counts, and those that hide a committed row. `ignore` must not drop them afterwards.
 */
import { HiddenRuns } from "../../engine/hidden-runs.ts";
import { selectRows } from "../../engine/range-scan.ts";
import { cellsOf, completeRow, keyOf, type TableReader } from "../../engine/table-reader.ts";
import type { IndexRange } from "../../table/index-range.ts";

/** Up to this many changes are compared with each range. */
const COMPARED_ROWS_MAX = 64;

/** Returns false if there are too many changes, so that the caller has to mark all of them. */
export function markReadBack(reader: TableReader, index: number, range: IndexRange): boolean {
  const { table, snapshot } = reader;
  const buffer = reader.buffer!;
  const { layout } = table.indexes[index]!;
  if (buffer.rows.length > COMPARED_ROWS_MAX) return markByKey(reader, index, range);
  for (const row of buffer.rows) {
    if (row.isReadBack || row.key === null) continue;
    const committed = table.rowAt(row.key, snapshot);
    row.isReadBack =
      (committed !== undefined && layout.isInRange(range, cellsOf(table, committed))) ||
      (row.cells !== undefined && layout.isInRange(range, completeRow(reader, row)));
  }
  return true;
}

/** Each insert looks up its unique values, which must not count as reading all the other rows. */
function markByKey(reader: TableReader, index: number, range: IndexRange): boolean {
  const { table, snapshot, buffer } = reader;
  const key = table.indexes[index]!.exactKeyOf(range);
  if (key === null) return false;
  const query = { ...range, isReverse: false, limit: Number.POSITIVE_INFINITY };
  const committed: TableReader = {
    table,
    snapshot,
    buffer: undefined,
    hiddenRunsOf: () => new HiddenRuns(),
  };
  for (const view of [committed, reader]) {
    for (const found of selectRows(view, index, query, key)) {
      const own = buffer!.find(keyOf(table, found)!);
      if (own !== undefined) own.isReadBack = true;
    }
  }
  return true;
}
