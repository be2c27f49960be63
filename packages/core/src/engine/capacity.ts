/** AV-14: the rows of a table always fit into one batch, whose offsets have 32 bits. */
import { OFFSET_MAX } from "../arrow/copy-buffers.ts";
import { addLoads, fitsOffsets, loadOf } from "../table/capacity.ts";
import type { ChangeRecord } from "./change-record.ts";
import type { RowStore } from "./rows/row-store.ts";

interface MeasuredTable {
  readonly rows: RowStore;
  sizeBound: number | undefined;
}

/**
 * An upper bound on the bytes or items in any buffer of a batch with all rows.
 *
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if there is no such batch
 */
export function measureSize(rows: RowStore): number {
  const batches = rows.batches();
  const load = batches.map((batch, i) => loadOf(batch, batches[i - 1])).reduce(addLoads);
  return Math.max(0, ...(fitsOffsets(rows.schema, load) ? load : loadOf(rows.toBatch())));
}

/** @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the rows would not fit after the changes */
export function checkCapacity(table: MeasuredTable, record: ChangeRecord): void {
  if (record.size === 0 || (table.sizeBound !== undefined && table.sizeBound + record.size <= OFFSET_MAX))
    return;
  checkMeasured(table, record);
}

function checkMeasured(table: MeasuredTable, record: ChangeRecord): void {
  // The bound includes rows that were replaced or deleted, so the rows themselves may fit.
  table.sizeBound = measureSize(table.rows);
  if (table.sizeBound + record.size <= OFFSET_MAX) return;
  const after = table.rows.copy();
  for (const { rowId, cells } of record.changes) after.restore(rowId < 0 ? after.nextRowId : rowId, cells);
  measureSize(after);
}
