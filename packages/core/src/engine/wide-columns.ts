/**
 * Long text, embeddings and other wide values of an `append` or `upsert` stay in their Arrow columns, from
 * the transaction through the change record into the table. As cells they would be copied several times.
 */
import { type Data, DataType } from "apache-arrow";
import { gatherColumn } from "../arrow/gather.ts";
import { someType } from "../arrow/layout.ts";
import { columnSize } from "../arrow/logical-size.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import { type Cells, WIDE_BYTES_MIN } from "../cells/cell.ts";
import type { CellType } from "../cells/cell-types.ts";
import { sizeBoundOf } from "../table/capacity.ts";
import type { ChangeRecord, RowChange, WideColumns } from "./change-record.ts";

/** Less is not worth the objects of an Arrow column. */
export const WIDE_ROWS_MIN = 16;
const BYTES_MIN = 2 ** 14;
/** A larger column may have a value that is too long for a cell, which must not fail after certification. */
const BYTES_MAX = 2 ** 28;

/**
 * Undefined if no column of a batch is wide.
 *
 * @param indexed the positions of the columns in index entries, which are needed as cells
 */
export function wideColumnsOf(
  columns: readonly (Data | undefined)[],
  indexed: readonly number[],
): WideColumns | undefined {
  const wide = columns.map((data, i) => (data && isWide(data) && !indexed.includes(i) ? data : undefined));
  return wide.some((data) => data !== undefined) ? wide : undefined;
}

function isWide(data: Data): boolean {
  if (data.length < WIDE_ROWS_MIN || someType(data.type, DataType.isDictionary)) return false;
  const bytes = columnSize(data);
  return bytes >= Math.max(BYTES_MIN, WIDE_BYTES_MIN * data.length) && bytes <= BYTES_MAX;
}

/** Like `RowStore.sizeOf`. */
export function sizeOfWide(wide: WideColumns): number {
  return wide.reduce((sum, data) => sum + (data ? Math.max(columnSize(data), sizeBoundOf(data)) : 0), 0);
}

/** A row whose wide cells are still in its batch. */
export interface BatchRow {
  readonly wide: WideColumns;
  readonly row: number;
  /** The other cells. */
  readonly cells: Cells;
}

/** The wide cells of these rows, in their order. Undefined unless all have them in the same columns. */
export function gatherWide(
  rows: readonly { readonly inBatch: BatchRow | undefined }[],
  types: readonly CellType[],
): WideColumns | undefined {
  const batches: WideColumns[] = [];
  const ranges: RowRange[] = [];
  for (const { inBatch } of rows) {
    if (inBatch === undefined) return undefined;
    if (inBatch.wide !== batches.at(-1)) batches.push(inBatch.wide);
    pushRange(ranges, batches.length - 1, inBatch.row, 1);
  }
  const [first] = batches;
  if (batches.some((each) => each.some((data, i) => (data === undefined) !== (first![i] === undefined))))
    return undefined;
  return first?.map((data, i) => {
    if (data === undefined || (ranges.length === 1 && rows.length === data.length)) return data;
    const sources = batches.map((each) => each[i]!);
    return gatherColumn(types[i]!.type, sources, ranges, "keep");
  });
}

export function completeCells(types: readonly CellType[], { wide, row, cells }: BatchRow): Cells {
  return cells.map((cell, i) => (wide[i] === undefined ? cell : types[i]!.read(wide[i], row)));
}

/** The changes of a record with all their cells. */
export function completeChanges(
  { changes, wide }: ChangeRecord,
  types: readonly CellType[],
): readonly RowChange[] {
  if (wide === undefined) return changes;
  return changes.map(({ rowId, cells, key }, row) => {
    return { rowId, cells: completeCells(types, { wide, row, cells: cells! }), key };
  });
}
