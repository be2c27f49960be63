/**
 * An Arrow column and a few newer cells. Making a column writable, and Arrow again for the next whole read,
 * converts each of its cells twice. This one only copies buffers around the new cells.
 *
 * It is always shared: a write makes another one, until there are enough writes to pay for the conversion.
 */
import type { Data } from "apache-arrow";
import { gatherColumn } from "../../arrow/gather.ts";
import { columnSize } from "../../arrow/logical-size.ts";
import { allRowsOf, flattenRanges, pushRange, type RowRange, type SourceRows } from "../../arrow/ranges.ts";
import { type Cell, estimatedHeapBytes, sizeOfCell, WIDE_BYTES_MIN } from "../../cells/cell.ts";
import { type ChunkColumn, PATCHES_MAX } from "./column.ts";
import { ReadOnlyColumn } from "./columns.ts";
import { SegmentedColumn, type SlotRange } from "./segmented-column.ts";

/** For the new cells, and the old ones that stay in the buffers. */
const BYTES_MAX = 2 ** 18;

export class PatchedColumn extends ReadOnlyColumn {
  readonly #base: ChunkColumn;
  /** The newest write first. */
  readonly #slots: readonly number[];
  readonly #cells: readonly Cell[];
  readonly #bytes: number;

  private constructor(base: ChunkColumn, slots: readonly number[], cells: readonly Cell[], bytes: number) {
    super(base.type, base.capacity);
    this.#base = base;
    this.#slots = slots;
    this.#cells = cells;
    this.#bytes = bytes;
  }

  /**
   * A shared column after a write. Undefined if it should become writable instead.
   *
   * @param slot an existing one, or the next
   */
  static after(column: ChunkColumn, slot: number, cell: Cell): PatchedColumn | undefined {
    if (#base in column) return column.#with(slot, cell);
    return column.patchesMax === 0 ? undefined : new PatchedColumn(column, [], [], 0).#with(slot, cell);
  }

  get(slot: number): Cell {
    const at = this.#slots.indexOf(slot);
    return at < 0 ? this.#base.get(slot) : this.#cells[at]!;
  }

  override copy(_size: number, capacity: number): ChunkColumn {
    const copy = this.#base.copy(this.capacity, capacity);
    for (let i = this.#slots.length - 1; i >= 0; i--) copy.set(this.#slots[i]!, this.#cells[i]!);
    return copy;
  }

  override toArrow(size: number): Data {
    const { sources, ranges } = this.sourceRows(size);
    return gatherColumn(this.type.type, sources, ranges, "only-used");
  }

  /** The first `size` cells, as ranges of the old ones and of the new ones. */
  sourceRows(size: number): SourceRows {
    const slots = this.#sortedSlots();
    const ranges: RowRange[] = [];
    let start = 0;
    for (const [row, slot] of slots.entries()) {
      pushRange(ranges, 0, start, slot - start);
      pushRange(ranges, 1, row, 1);
      start = slot + 1;
    }
    pushRange(ranges, 0, start, size - start);
    const newer = this.type.build(slots.map((slot) => this.get(slot)));
    return flattenRanges([allRowsOf(this.#base.slices(0, this.capacity)), allRowsOf([newer])], ranges);
  }

  /** As `SegmentedColumn.after`. The newer cells become segments too. */
  segmentedWith(writes: readonly SlotRange[]): ChunkColumn | undefined {
    const ranges: RowRange[] = [];
    const slots = this.#sortedSlots();
    for (const slot of slots) pushRange(ranges, 0, slot, 1);
    // Allocating a buffer costs more than the rest of a segment.
    const all = this.type.build(slots.map((slot) => this.get(slot)));
    const origin = { bytes: columnSize(all) };
    const own = ranges.map(({ start, length }) => ({
      start,
      data: all.slice(slots.indexOf(start), length),
      origin,
    }));
    return SegmentedColumn.after(this.#base, [...own, ...writes]);
  }

  #sortedSlots(): number[] {
    return [...new Set(this.#slots)].sort((a, b) => a - b);
  }

  #with(slot: number, cell: Cell): PatchedColumn | undefined {
    const old = slot < this.capacity ? this.get(slot) : null;
    const bytes = this.#bytes + estimatedHeapBytes([old, cell]);
    // Appended cells become one segment.
    const isWideAppend = slot >= this.capacity && sizeOfCell(cell) >= WIDE_BYTES_MIN;
    if (bytes > BYTES_MAX || this.#slots.length >= (isWideAppend ? PATCHES_MAX : this.#base.patchesMax))
      return undefined;
    return new PatchedColumn(
      this.#base,
      this.#slots.toSpliced(0, 0, slot),
      this.#cells.toSpliced(0, 0, cell),
      bytes,
    );
  }
}
