/**
 * Long text, embeddings and other wide values of an `append` or `upsert` stay in their Arrow columns, from
 * the transaction through the change record into the table. Making cells of them would copy them several times.
 */
import { type Data, DataType } from "apache-arrow";
import { copyColumns, gatherColumn } from "../arrow/gather.ts";
import { someType } from "../arrow/layout.ts";
import { columnSize } from "../arrow/logical-size.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import { sizeBoundOf } from "../table/capacity.ts";
import { type Cell, type Cells, WIDE_BYTES_MIN } from "./cells/cell.ts";
import type { CellType } from "./cells/cell-types.ts";
import type { ChangeRecord, RowChange, WideColumns } from "./change-record.ts";
import { CHUNK_ROWS, OFFSET_MASK } from "./rows/chunk.ts";
import type { Column } from "./rows/column.ts";
import { columnOver } from "./rows/columns.ts";
import type { RowStore } from "./rows/row-store.ts";
import type { HistorySegment } from "./table-history.ts";

/** Less is not worth the objects of an Arrow column. */
const ROWS_MIN = 16;
const BYTES_MIN = 2 ** 14;
/** A run with a smaller share of its batch is copied, or it could keep the whole batch in memory. */
const SHARED_FRACTION_MIN = 1 / 8;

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
  if (data.length < ROWS_MIN || someType(data.type, DataType.isDictionary)) return false;
  return columnSize(data) >= Math.max(BYTES_MIN, WIDE_BYTES_MIN * data.length);
}

/** Like `RowStore.sizeOf`. The bytes of a null value take room too. */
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

/** Consecutive changes that insert into one chunk, or update consecutive slots of one. */
export interface Run {
  /** The position after its last change. */
  readonly end: number;
  /** The wide columns of the chunk afterwards. Undefined if the run has to be written as cells. */
  readonly columns: readonly (Column | undefined)[] | undefined;
}

/** @param start the position of the first change that `rows` lacks */
export function nextRun(
  rows: RowStore,
  changes: readonly RowChange[],
  wide: WideColumns,
  start: number,
): Run {
  const isInsert = changes[start]!.rowId < 0;
  const first = isInsert ? rows.nextRowId : changes[start]!.rowId;
  const chunk = rows.chunks[Math.floor(first / CHUNK_ROWS)];
  const slot = isInsert ? (chunk?.size ?? 0) : chunk!.slotOf(first);
  const lengthMax = Math.min(changes.length - start, CHUNK_ROWS - (first & OFFSET_MASK));
  let length = 1;
  for (; length < lengthMax; length++) {
    const { rowId } = changes[start + length]!;
    if (isInsert ? rowId >= 0 : rowId !== first + length || chunk!.slotOf(rowId) !== slot + length) break;
  }
  const end = start + length;
  // The border of a chunk may cut a few rows off a long run.
  const isAtBorder = (first & OFFSET_MASK) === 0 || ((first + length) & OFFSET_MASK) === 0;
  if (length < ROWS_MIN && !isAtBorder) return { end, columns: undefined };
  const isShared = length >= SHARED_FRACTION_MIN * changes.length || (isInsert && length === CHUNK_ROWS);
  const columns = wide.map((all, i) => {
    if (all === undefined) return undefined;
    const type = rows.types[i]!;
    const data = isShared ? all.slice(start, length) : copyColumns(type.type, [all.slice(start, length)]);
    return chunk === undefined || chunk.size === 0
      ? columnOver(type, data)
      : chunk.segmentedWith(i, [{ start: slot, data }]);
  });
  return { end, columns: wide.every((all, i) => all === undefined || columns[i]) ? columns : undefined };
}

/**
 * Writes the wide cells of a run of updates. Returns a function that passes the old ones of a row to the
 * history, and to the cells of an undo record.
 *
 * @param first the id of its first row
 */
export function replaceRun(
  rows: RowStore,
  first: number,
  length: number,
  columns: NonNullable<Run["columns"]>,
  history: HistorySegment,
): (rowId: number, before: Cell[] | undefined) => void {
  const chunk = rows.chunkOf(first);
  const slot = chunk.slotOf(first);
  const replaced = columns.flatMap((column, position) => {
    if (column === undefined) return [];
    const { type } = column;
    // A slice could keep a buffer of the whole table in memory.
    const old = copyColumns(type.type, chunk.columns[position]!.slices(slot, slot + length));
    chunk.setColumn(position, column);
    rows.changed(position);
    return [{ position, type, old, kept: history.keepColumn(old) }];
  });
  return (rowId, before) => {
    for (const { position, type, old, kept } of replaced) {
      history.addKeptCell(rowId, position, kept + rowId - first);
      if (before !== undefined) before[position] = type.read(old, rowId - first);
    }
  };
}
