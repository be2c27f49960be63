/** AV-14: the rows of a table always fit into one batch, whose offsets have 32 bits. */
import { bufferLayoutOf } from "../arrow/layout.ts";
import { sizeOfCell } from "../cells/cell.ts";
import { addSizeBounds, fitsOffsets, sizeBoundsOf } from "../table/capacity.ts";
import type { ChangeRecord } from "./change-record.ts";
import type { RowStore } from "./rows/row-store.ts";

/**
 * An upper bound on the bytes or items in any buffer of a batch with all rows.
 *
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if there is no such batch
 */
export function measureSize(rows: RowStore): number {
  const batches = rows.batches();
  const sizeBounds = batches.map((batch, i) => sizeBoundsOf(batch, batches[i - 1])).reduce(addSizeBounds);
  return Math.max(0, ...(fitsOffsets(rows.schema, sizeBounds) ? sizeBounds : sizeBoundsOf(rows.toBatch())));
}

/** About how much `plainSize` of the rows grows by a record that has yet to be applied. */
export function growthOf(rows: RowStore, { changes, size }: ChangeRecord): number {
  let growth = size;
  for (const { rowId, cells } of changes) {
    const added = Number(cells !== undefined) - Number(rowId >= 0);
    if (added !== 0) growth += added * fixedBytesOf(rows);
    for (const position of rowId < 0 ? [] : rows.sizedPositions)
      if (cells === undefined || cells[position] !== undefined)
        growth -= sizeOfCell(rows.cell(rowId, position));
  }
  return growth;
}

/** The bytes of a row that are not in the sizes of its cells: its numbers, and an offset for other values. */
function fixedBytesOf({ types, sizedPositions }: RowStore): number {
  return types.reduce((sum, { type }, position) => {
    const layout = bufferLayoutOf(type);
    if (sizedPositions.includes(position)) return layout === "fixed" ? sum : sum + 4;
    return sum + (layout === "fixed" ? (type.ArrayType as Uint8ArrayConstructor).BYTES_PER_ELEMENT : 1);
  }, 0);
}
