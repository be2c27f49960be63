/** The insert and the update of one row in an open table, with or without rules. */

import { type Cells, withMissingCells } from "../cells/cell.ts";
import type { CellBinding } from "../engine/cell-binding.ts";
import { PendingRow, type RowResolution } from "../engine/row-buffer.ts";
import { cellsOf, type Found, rowKeyOf } from "../engine/table-reader.ts";
import { isSameRowKey, type RowKey } from "../row-codec/row-key.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { TableAccess } from "./table-access.ts";

/**
 * Returns false if the key is taken.
 *
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` if a unique value is taken
 */
export function tryInsert(open: TableAccess, row: PendingRow, policy: ConflictPolicy): boolean {
  if (open.find(row.rowKey!, true) !== undefined) return false;
  checkUnique(open, row.rowKey!, row.cells!, undefined);
  row.origin = "insert";
  open.write(row, policy);
  return true;
}

/**
 * The change of a row that was found, which the caller has yet to write.
 *
 * @param cells those that it assigns
 * @param binding if the row is written whole, that means the columns of this row type, and else all of them
 */
export function changeOf(
  open: TableAccess,
  key: RowKey,
  cells: Cells,
  found: Found,
  policy: ConflictPolicy,
  binding?: CellBinding,
): PendingRow {
  const onConflict = policy.onConflict as RowResolution;
  let written = cells;
  // A row that may replace the row of another transaction does so whole.
  if (onConflict === "replace" || onConflict === "append" || open.writesWholeRows) {
    const old = cellsOf(open.table, found);
    written = binding === undefined ? withMissingCells(cells, old) : binding.completed(cells, old);
  }
  return new PendingRow(key, written, open.rowIdOf(found), onConflict);
}

/**
 * Rejects a row that duplicates another row's values in a unique index. The commit checks that again (TB-6).
 *
 * @param found the row that an update changes
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
 */
export function checkUnique(open: TableAccess, key: RowKey, cells: Cells, found: Found | undefined): void {
  const { table } = open;
  for (let i = 0; i < table.uniqueIndexes.length; i++) {
    const number = table.uniqueIndexes[i]!;
    const index = table.indexes[number]!;
    const { layout } = index;
    if (!layout.isAffectedBy(cells)) continue;
    const others = found === undefined || layout.width === 1 ? cells : cellsOf(table, found);
    const lookup = layout.lookupOf(cells, others);
    const holder = lookup && open.select(number, lookup, true)[0];
    if (holder !== undefined && !isSameRowKey(rowKeyOf(table, holder), key))
      throw table.violation(index, cells, others);
  }
}
