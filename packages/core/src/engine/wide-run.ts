/** Brings the wide columns of a change record into the chunks of a table (RW-20). */
import type { Data } from "apache-arrow";
import { copyColumns } from "../arrow/gather.ts";
import { columnSize } from "../arrow/logical-size.ts";
import type { Cell, Cells } from "../cells/cell.ts";
import type { RowChange, WideColumns } from "./change-record.ts";
import { CHUNK_BITS, CHUNK_ROWS, type Chunk, OFFSET_MASK } from "./rows/chunk.ts";
import type { ChunkColumn } from "./rows/column.ts";
import { columnOver } from "./rows/columns.ts";
import type { RowStore } from "./rows/row-store.ts";
import type { HistorySegment } from "./undo/table-history.ts";
import { completeCells, WIDE_ROWS_MIN } from "./wide-columns.ts";

/** A smaller part of a batch or of a buffer is copied, or it would keep the whole in memory. */
const SHARED_FRACTION_MIN = 1 / 4;
const SAMPLED_ROWS = 7;

/** How many bytes of each buffer have gone into tables. A load often consists of slices of one batch. */
const usedBytes = new WeakMap<ArrayBufferLike, number>();

/** Consecutive changes that insert into one chunk, or update consecutive slots of one. */
export class WideRun {
  readonly isInsert: boolean;
  /** The position after its last change. */
  readonly end: number;
  /** The wide columns of the chunk afterwards, except those that have to be written as cells. */
  readonly columns: readonly (ChunkColumn | undefined)[];
  readonly #rows: RowStore;
  readonly #changes: readonly RowChange[];
  readonly #start: number;
  readonly #chunk: Chunk | undefined;
  readonly #slot: number;
  /** Undefined if all are in `columns`. */
  readonly #asCells: WideColumns | undefined;
  /** The old cells that `replaceColumns` has given to the history. */
  readonly #replaced: { readonly position: number; readonly old: Data; readonly kept: number }[] = [];

  /** @param start the position of the first change that `rows` lacks */
  constructor(rows: RowStore, changes: readonly RowChange[], wide: WideColumns, start: number) {
    this.isInsert = changes[start]!.rowId < 0;
    const first = this.isInsert ? rows.nextRowId : changes[start]!.rowId;
    this.#rows = rows;
    this.#changes = changes;
    this.#start = start;
    this.#chunk = rows.chunks[first >>> CHUNK_BITS];
    this.#slot = this.isInsert ? (this.#chunk?.size ?? 0) : this.#chunk!.slotOf(first);
    const length = this.#lengthFrom(first);
    this.end = start + length;
    // The border of a chunk may cut a few rows off a long run.
    const isAtBorder = (first & OFFSET_MASK) === 0 || ((first + length) & OFFSET_MASK) === 0;
    const isShort = length < WIDE_ROWS_MIN && !isAtBorder;
    this.columns = isShort ? [] : wide.map((all, i) => all && this.#columnWith(i, all.slice(start, length)));
    const asCells = isShort ? wide : wide.map((all, i) => (this.columns[i] ? undefined : all));
    this.#asCells = asCells.some(Boolean) ? asCells : undefined;
  }

  /** The cells of a change that are not in `columns`. */
  cellsAt(row: number): Cells {
    const cells = this.#changes[row]!.cells!;
    return this.#asCells ? completeCells(this.#rows.types, { wide: this.#asCells, row, cells }) : cells;
  }

  /** For updates. `saveOld` must follow for each row. */
  replaceColumns(history: HistorySegment): void {
    const chunk = this.#chunk!;
    for (const [position, column] of this.columns.entries()) {
      if (column === undefined) continue;
      const slices = chunk.columns[position]!.slices(this.#slot, this.#slot + this.end - this.#start);
      // A slice could keep a buffer of the whole table in memory.
      const old = copyColumns(column.type.type, slices);
      this.#replaced.push({ position, old, kept: history.keepColumn(old) });
      chunk.setColumn(position, column);
      this.#rows.changed(position);
    }
  }

  /** Adds the replaced cells of a row to its entries in the history, and to those of an undo record. */
  saveOld(row: number, history: HistorySegment, before: (Cell | undefined)[] | undefined): void {
    for (const { position, old, kept } of this.#replaced) {
      history.addKeptCell(this.#changes[row]!.rowId, position, kept, row - this.#start);
      if (before !== undefined) before[position] = this.#rows.types[position]!.read(old, row - this.#start);
    }
  }

  #lengthFrom(first: number): number {
    const lengthMax = Math.min(this.#changes.length - this.#start, CHUNK_ROWS - (first & OFFSET_MASK));
    for (let length = 1; length < lengthMax; length++) {
      const { rowId } = this.#changes[this.#start + length]!;
      const follows = this.isInsert
        ? rowId < 0
        : rowId === first + length && this.#chunk!.slotOf(rowId) === this.#slot + length;
      if (!follows) return length;
    }
    return lengthMax;
  }

  #columnWith(position: number, slice: Data): ChunkColumn | undefined {
    // The history keeps only the cells that change, but all of a column.
    if (!this.isInsert && this.#isMostlyUnchanged(position, slice)) return undefined;
    const type = this.#rows.types[position]!;
    const isLong = slice.length >= Math.min(CHUNK_ROWS, SHARED_FRACTION_MIN * this.#changes.length);
    const data = useBuffers(slice) && isLong ? slice : copyColumns(type.type, [slice]);
    if (this.#chunk === undefined || this.#chunk.size === 0) return columnOver(type, data);
    return this.#chunk.segmentedWith(position, [{ start: this.#slot, data }]);
  }

  #isMostlyUnchanged(position: number, slice: Data): boolean {
    const column = this.#chunk!.columns[position]!;
    let unchanged = 0;
    for (let i = 0; column.type.storage === "bytes" && i < SAMPLED_ROWS; i++) {
      const row = Math.floor((i * slice.length) / SAMPLED_ROWS);
      if (column.get(this.#slot + row) === column.type.read(slice, row)) unchanged++;
    }
    return 2 * unchanged > SAMPLED_ROWS;
  }
}

/** Counts the bytes of a slice, and returns whether enough of its buffers is in use to share them. */
function useBuffers(slice: Data): boolean {
  const buffers = [...new Set(buffersOf(slice))].sort((a, b) => b.byteLength - a.byteLength);
  const [largest] = buffers;
  if (largest === undefined) return true;
  const used = (usedBytes.get(largest) ?? 0) + columnSize(slice);
  usedBytes.set(largest, used);
  return used >= SHARED_FRACTION_MIN * buffers.reduce((sum, { byteLength }) => sum + byteLength, 0);
}

function buffersOf({ values, valueOffsets, variadicBuffers, children }: Data): ArrayBufferLike[] {
  const own = [values, valueOffsets, ...variadicBuffers].flatMap((array) => array?.buffer ?? []);
  return [...own, ...children.flatMap(buffersOf)];
}
