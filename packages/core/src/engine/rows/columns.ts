/**
 * The cells of one column of one chunk. Cells of fixed width are overwritten. Others are in a heap, which is
 * compacted when it is full or mostly garbage.
 *
 * RW-17: a column that is shared, with a caller or with a copy of the table, is never written again.
 */
import { type Data, DataType, type Dictionary, Type, Vector } from "apache-arrow";
import { copyBits, countZeros, isNullAt, newBitmap } from "../../arrow/bitmap.ts";
import { type BufferArray, build, newArray } from "../../arrow/build-data.ts";
import { assertAddressable } from "../../arrow/copy-buffers.ts";
import { integerKey } from "../../arrow/key-value.ts";
import { hashOfBytes } from "../../row-codec/text-key.ts";
import {
  byteString,
  bytesOfCell,
  type Cell,
  cheapCopy,
  compareWithByteString,
  copyByteString,
  isAscii,
  textOfBytes,
  textOfCell,
} from "../cells/cell.ts";
import { BorrowingReader, ByteReader, ByteWriter } from "../cells/cell-codec.ts";
import { type CellType, dictionaryOf, isNumeric } from "../cells/cell-types.ts";
import { type FloatArray, readNaN, writeNaN } from "../cells/flat-cells.ts";

/** V8 folds a constant into the code only if it is not exported. */
const SAVED_MAX = 32;
export const SAVED_BYTES_MAX = SAVED_MAX;

const PATCHES_MAX = 128;
/** Text is converted in bulk, which is much cheaper unless it is long. */
const HEAP_PATCHES_MIN = 8;
const HEAP_BYTES_PER_PATCH = 2 ** 15;

/** Takes the cells that are about to be overwritten or deleted. */
export interface OldCells {
  addCell(rowId: number, position: number, old: Cell): void;
  /** At most `SAVED_BYTES_MAX` bytes. Three more can be read. */
  addBytes(rowId: number, position: number, bytes: DataView, from: number, to: number): void;
  /** @param encoded a `cheapCopy` of bytes in the encoding of `cell-codec.ts` */
  addEncoded(rowId: number, position: number, encoded: string | Uint8Array): void;
}

export abstract class Column {
  readonly type: CellType;
  isShared = false;
  /** The Arrow column whose buffers this one reads. It is then shared. */
  data: Data | undefined = undefined;
  /** Undefined until a cell is null. */
  protected validity: Uint8Array | undefined = undefined;
  /** The bit of the first slot. It is 0 unless the bitmap is that of `data`. */
  private firstBit = 0;
  protected readonly capacity: number;

  constructor(type: CellType, capacity: number) {
    this.type = type;
    this.capacity = capacity;
  }

  abstract get(slot: number): Cell;
  abstract set(slot: number, cell: Cell): void;

  /** How many writes are cheaper as a `PatchedColumn` than in a copy. It is 0 without `data`. */
  get patchesMax(): number {
    return 0;
  }

  /** The cell of a text column as text. */
  text(slot: number): string | null {
    const cell = this.get(slot);
    return cell === null ? null : textOfCell(cell as string);
  }

  /** Whether a slot is known to have the same cell as one in another column of the same type. */
  hasCellOf(slot: number, other: Column, otherSlot: number): boolean {
    return Object.is(this.get(slot), other.get(otherSlot));
  }

  /** Passes on a cell in its cheapest form. */
  save(slot: number, target: OldCells, rowId: number, position: number): void {
    target.addCell(rowId, position, this.get(slot));
  }

  /** `save`, and then `set`. The column must not be shared. */
  replace(slot: number, cell: Cell, target: OldCells, rowId: number, position: number): void {
    this.save(slot, target, rowId, position);
    this.set(slot, cell);
  }

  /** `hashOf` the cell, if it is a byte string and need not be made for that. */
  hashOfBytes(_slot: number): number | undefined {
    return undefined;
  }

  /** Whether the cell is known to have the first `length` of these bytes. */
  hasBytes(_slot: number, _bytes: Uint8Array, _length: number): boolean {
    return false;
  }

  /** Compares the cell with a byte string, if the cell is one and need not be made for that. */
  compareBytes(_slot: number, _text: string): number | undefined {
    return undefined;
  }

  /** Loads a slot into the CPU cache, without a branch that waits for it. Returns any integer. */
  prefetch(_slot: number): number {
    return 0;
  }

  /** Like `prefetch`, for the bytes that the slot points to. */
  prefetchHeap(_slot: number): number {
    return 0;
  }

  /** Frees the memory of a cell whose row was deleted. */
  release(_slot: number): void {}

  /** A column that is not shared, with the first `size` cells. */
  copy(size: number, capacity: number): Column {
    const copy = emptyColumn(this.type, capacity);
    for (let slot = 0; slot < size; slot++) copy.set(slot, this.borrow(slot));
    return copy;
  }

  /** Replaces an unshared column by one with the cells of these slots. The others were released. */
  select(slots: readonly number[], capacity: number): Column {
    const copy = emptyColumn(this.type, capacity);
    for (let i = 0; i < slots.length; i++) copy.set(i, this.get(slots[i]!));
    return copy;
  }

  /** The first `size` cells of a column without `data`. The result may share its buffers. */
  toArrow(size: number): Data {
    const cells: Cell[] = [];
    for (let slot = 0; slot < size; slot++) cells.push(this.borrow(slot));
    return this.type.build(cells);
  }

  /** Reads the validity of `data`, whose other buffers the subclass has. */
  over(data: Data): this {
    this.isShared = true;
    this.data = data;
    if (data.nullCount > 0) {
      this.validity = data.nullBitmap;
      this.firstBit = data.offset | 0;
    }
    return this;
  }

  /** Like `get`, for a cell that is used at once. It may share the bytes of the column. */
  protected borrow(slot: number): Cell {
    return this.get(slot);
  }

  protected isNull(slot: number): boolean {
    return this.validity !== undefined && this.isBitClear(slot);
  }

  /** Apart from `isNull`, so that V8 inlines less code for a column without nulls. */
  private isBitClear(slot: number): boolean {
    const bit = this.firstBit + slot;
    return (this.validity![bit >>> 3]! & (1 << (bit & 7))) === 0;
  }

  protected setNull(slot: number, isNull: boolean): void {
    if (isNull || this.validity !== undefined) this.setValidity(slot, isNull);
  }

  private setValidity(slot: number, isNull: boolean): void {
    this.validity ??= newBitmap(this.capacity).fill(255);
    if (isNull) this.validity[slot >>> 3]! &= ~(1 << (slot & 7));
    else this.validity[slot >>> 3]! |= 1 << (slot & 7);
  }

  protected withValidityOf(source: Column, size: number): this {
    if (source.validity !== undefined) {
      this.validity = newBitmap(this.capacity);
      copyBits(source.validity, source.firstBit, this.validity, 0, size);
    }
    return this;
  }

  protected arrowValidity(size: number): { nulls: number; bitmap: Uint8Array | undefined } {
    const nulls = this.validity === undefined ? 0 : countZeros(this.validity, size);
    return { nulls, bitmap: nulls === 0 ? undefined : this.validity };
  }
}

abstract class FixedColumn<A extends BufferArray> extends Column {
  protected readonly values: A;

  constructor(type: CellType, values: A) {
    super(type, values.length);
    this.values = values;
  }

  override copy(size: number, capacity: number): Column {
    const copy = emptyColumn(this.type, capacity) as FixedColumn<A>;
    copy.values.set(this.values.subarray(0, size) as never);
    return copy.withValidityOf(this, size);
  }

  override toArrow(size: number): Data {
    if (DataType.isBool(this.type.type)) return super.toArrow(size);
    const { nulls, bitmap } = this.arrowValidity(size);
    return build(this.type.type, size, nulls, { values: this.values.subarray(0, size), bitmap });
  }
}

class IntegerColumn extends FixedColumn<Int32Array> {
  get(slot: number): Cell {
    return this.isNull(slot) ? null : this.values[slot]!;
  }

  override prefetch(slot: number): number {
    return this.values[slot]!;
  }

  set(slot: number, cell: Cell): void {
    this.setNull(slot, cell === null);
    this.values[slot] = (cell ?? 0) as number;
  }
}

class FloatColumn extends FixedColumn<FloatArray> {
  get(slot: number): Cell {
    if (this.isNull(slot)) return null;
    const value = this.values[slot]!;
    return Number.isNaN(value) ? readNaN(this.values, slot) : value;
  }

  override prefetch(slot: number): number {
    return this.values[slot]! | 0;
  }

  set(slot: number, cell: Cell): void {
    this.setNull(slot, cell === null);
    if (typeof cell === "bigint") writeNaN(this.values, slot, cell);
    else this.values[slot] = (cell ?? 0) as number;
  }
}

const WORD = 2 ** 32;
/** An integer is safe if its upper word is below this. */
const SAFE_HIGH_WORD = 2 ** 21 - 1;

/** Safe integers, such as dates, are read and written as two words, without a bigint. */
class Int64Column extends FixedColumn<BigInt64Array> {
  readonly #words = new Int32Array(this.values.buffer, this.values.byteOffset, 2 * this.values.length);
  readonly #highMin = this.values instanceof BigInt64Array ? -SAFE_HIGH_WORD : 0;

  get(slot: number): Cell {
    if (this.isNull(slot)) return null;
    const high = this.#words[2 * slot + 1]!;
    if (high >= this.#highMin && high < SAFE_HIGH_WORD) return high * WORD + (this.#words[2 * slot]! >>> 0);
    return integerKey(this.values[slot]!) as number | bigint;
  }

  override prefetch(slot: number): number {
    return this.#words[2 * slot]!;
  }

  set(slot: number, cell: Cell): void {
    this.setNull(slot, cell === null);
    if (typeof cell === "bigint") {
      this.values[slot] = cell;
    } else {
      this.#words[2 * slot] = (cell ?? 0) as number;
      this.#words[2 * slot + 1] = Math.floor(((cell ?? 0) as number) / WORD);
    }
  }
}

/** A larger cell has its own buffer, so that the size of a heap is bounded. */
const HEAP_CELL_BYTES_MAX = 2048;
/** In place of the start of a cell that has its own buffer. */
const LARGE = -1;
const NO_BYTES = new Uint8Array(0);

class HeapColumn extends Column {
  /** The start and end of each cell, side by side. In Arrow's offsets, one ends where the next starts. */
  readonly #spans: Int32Array;
  readonly #stride: 1 | 2;
  #heap: Uint8Array;
  /** Of the heap. Undefined until it is needed. */
  #view: DataView | undefined = undefined;
  #used = 0;
  /** The bytes of the heap that cells refer to. */
  #live = 0;
  #large: Map<number, Uint8Array> | undefined = undefined;

  constructor(type: CellType, spans: Int32Array, stride: 1 | 2, heap: Uint8Array) {
    super(type, stride === 1 ? spans.length - 1 : spans.length / 2);
    this.#spans = spans;
    this.#stride = stride;
    this.#heap = heap;
  }

  get(slot: number): Cell {
    if (this.isNull(slot)) return null;
    const start = this.#start(slot);
    return start === LARGE ? this.decode(slot, byteString) : byteString(this.#heap, start, this.#end(slot));
  }

  override get patchesMax(): number {
    if (this.data === undefined) return 0;
    const bytes = this.#start(this.capacity) - this.#start(0);
    return Math.min(PATCHES_MAX, HEAP_PATCHES_MIN + Math.floor(bytes / HEAP_BYTES_PER_PATCH));
  }

  override hasCellOf(slot: number, other: Column, otherSlot: number): boolean {
    if (!(#heap in other) || this.isNull(slot) || other.isNull(otherSlot))
      return super.hasCellOf(slot, other, otherSlot);
    const start = this.#start(slot);
    const otherStart = other.#start(otherSlot);
    if (start === LARGE || otherStart === LARGE) return super.hasCellOf(slot, other, otherSlot);
    const length = this.#end(slot) - start;
    if (length !== other.#end(otherSlot) - otherStart) return false;
    for (let i = 0; i < length; i++) if (this.#heap[start + i] !== other.#heap[otherStart + i]) return false;
    return true;
  }

  override prefetch(slot: number): number {
    return this.#start(slot);
  }

  override save(slot: number, target: OldCells, rowId: number, position: number): void {
    const start = this.#start(slot);
    const end = this.#end(slot);
    if (this.#hasShortBytes(slot, start, end)) target.addBytes(rowId, position, this.#words(), start, end);
    else super.save(slot, target, rowId, position);
  }

  override replace(slot: number, cell: Cell, target: OldCells, rowId: number, position: number): void {
    const start = this.#start(slot);
    const end = this.#end(slot);
    if (typeof cell === "string" && cell.length === end - start && this.#hasShortBytes(slot, start, end)) {
      target.addBytes(rowId, position, this.#words(), start, end);
      copyByteString(cell, this.#heap, start);
    } else super.replace(slot, cell, target, rowId, position);
  }

  override hashOfBytes(slot: number): number | undefined {
    const start = this.#start(slot);
    return start === LARGE || this.isNull(slot) ? undefined : hashOfBytes(this.#heap, start, this.#end(slot));
  }

  override hasBytes(slot: number, bytes: Uint8Array, length: number): boolean {
    const heap = this.#heap;
    const start = this.#start(slot);
    if (start === LARGE || this.#end(slot) - start !== length || this.isNull(slot)) return false;
    let differences = 0;
    let [at, other] = [start, 0];
    // V8 checks the arrays once in each pass.
    for (; other + 4 <= length; at += 4, other += 4) {
      differences |= (heap[at]! ^ bytes[other]!) | (heap[at + 1]! ^ bytes[other + 1]!);
      differences |= (heap[at + 2]! ^ bytes[other + 2]!) | (heap[at + 3]! ^ bytes[other + 3]!);
    }
    for (; other < length; at++, other++) differences |= heap[at]! ^ bytes[other]!;
    return differences === 0;
  }

  override compareBytes(slot: number, text: string): number | undefined {
    const start = this.#start(slot);
    if (start === LARGE || this.isNull(slot)) return undefined;
    return compareWithByteString(this.#heap, start, this.#end(slot), text);
  }

  override prefetchHeap(slot: number): number {
    return this.#heap[this.#start(slot)] ?? 0;
  }

  override text(slot: number): string | null {
    if (this.isNull(slot)) return null;
    const start = this.#start(slot);
    return start === LARGE ? this.decode(slot, textOfBytes) : textOfBytes(this.#heap, start, this.#end(slot));
  }

  set(slot: number, cell: Cell): void {
    this.setNull(slot, cell === null);
    const text = (cell ?? "") as string;
    const old = this.#start(slot);
    // Codes and states often keep their length.
    const fits = old !== LARGE && this.#end(slot) - old === text.length;
    const start = fits ? old : this.#allocate(slot, text.length);
    if (start === LARGE) this.#large!.set(slot, bytesOfCell(text));
    else copyByteString(text, this.#heap, start);
  }

  override release(slot: number): void {
    const start = this.#start(slot);
    if (start === LARGE) this.#large!.delete(slot);
    else this.#live -= this.#end(slot) - start;
    this.#spans[2 * slot] = this.#spans[2 * slot + 1] = 0;
    if (this.#isMostlyGarbage()) this.#compact(0);
  }

  override copy(size: number, capacity: number): Column {
    const copy = emptyColumn(this.type, capacity) as HeapColumn;
    if (this.#stride === 2 && this.#large === undefined) return copy.#takeHeapOf(this, size);
    if (this.#stride === 1 && copy.#takeArrowOf(this, size)) return copy.withValidityOf(this, size);
    let bytes = 0;
    for (let slot = 0; slot < size; slot++) {
      const length = this.#end(slot) - this.#start(slot);
      if (length <= HEAP_CELL_BYTES_MAX) bytes += length;
    }
    copy.#heap = new Uint8Array(bytes + capacity);
    for (let slot = 0; slot < size; slot++) {
      const start = this.#start(slot);
      if (start !== LARGE) copy.setBytes(slot, this.#heap, start, this.#end(slot));
      else copy.#setLarge(slot, this.#large!.get(slot)!);
    }
    return copy.withValidityOf(this, size);
  }

  /** The copy takes over the heap, and compacts it when it is mostly garbage, as this one would. */
  override select(slots: readonly number[], capacity: number): Column {
    const copy = emptyColumn(this.type, capacity) as HeapColumn;
    [copy.#heap, copy.#used, copy.#live] = [this.#heap, this.#used, this.#live];
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i]!;
      const start = this.#start(slot);
      copy.#spans[2 * i] = start;
      copy.#spans[2 * i + 1] = this.#end(slot);
      copy.setNull(i, this.isNull(slot));
      if (start !== LARGE) continue;
      copy.#large ??= new Map();
      copy.#large.set(i, this.#large!.get(slot)!);
    }
    return copy;
  }

  override toArrow(size: number): Data {
    const { type } = this.type;
    if (!hasOffsets(type)) return super.toArrow(size);
    const spans = this.#spans;
    const offsets = new Int32Array(size + 1);
    /** The slots whose bytes do not follow those of the slot before. */
    const runs: number[] = [];
    let total = 0;
    for (let slot = 0, end = LARGE; slot < size; slot++) {
      const start = spans[2 * slot]!;
      if (start !== end || start === LARGE) runs.push(slot);
      end = spans[2 * slot + 1]!;
      total += start === LARGE ? this.#large!.get(slot)!.length : end - start;
      offsets[slot + 1] = total;
    }
    assertAddressable(type, total);
    const values = new Uint8Array(total);
    for (let i = 0; i < runs.length; i++) {
      const slot = runs[i]!;
      const start = this.#start(slot);
      if (start === LARGE) values.set(this.#large!.get(slot)!, offsets[slot]!);
      else copyBytes(this.#heap, start, this.#end((runs[i + 1] ?? size) - 1), values, offsets[slot]!);
    }
    const { nulls, bitmap } = this.arrowValidity(size);
    return build(type, size, nulls, { offsets, values, bitmap });
  }

  protected decode<T>(slot: number, read: (bytes: Uint8Array, from: number, to: number) => T): T {
    const start = this.#start(slot);
    if (start !== LARGE) return read(this.#heap, start, this.#end(slot));
    const bytes = this.#large!.get(slot)!;
    return read(bytes, 0, bytes.length);
  }

  protected setBytes(slot: number, bytes: Uint8Array, from: number, to: number): void {
    const start = this.#allocate(slot, to - from);
    if (start === LARGE) this.#large!.set(slot, new Uint8Array(bytes.subarray(from, to)));
    else copyBytes(bytes, from, to, this.#heap, start);
  }

  /** Copies the buffers whole, with their garbage. */
  #takeHeapOf(source: HeapColumn, size: number): this {
    this.#spans.set(source.#spans.subarray(0, 2 * size));
    this.#heap = source.#heap.slice();
    this.#used = source.#used;
    this.#live = source.#live;
    return this.withValidityOf(source, size);
  }

  /** Copies the bytes of an Arrow column in one piece. Returns false if a cell needs its own buffer. */
  #takeArrowOf(source: HeapColumn, size: number): boolean {
    const offsets = source.#spans;
    const spans = this.#spans;
    const first = offsets[0]!;
    let used = 0;
    for (let slot = 0; slot < size; slot++) {
      const end = offsets[slot + 1]! - first;
      if (end - used > HEAP_CELL_BYTES_MAX) {
        spans.fill(0);
        return false;
      }
      spans[2 * slot] = used;
      spans[2 * slot + 1] = used = end;
    }
    this.#heap = new Uint8Array(used + this.capacity);
    this.#heap.set(source.#heap.subarray(first, first + used));
    this.#used = this.#live = used;
    return true;
  }

  #start(slot: number): number {
    return this.#spans[this.#stride * slot]!;
  }

  #end(slot: number): number {
    return this.#spans[this.#stride * slot + 1]!;
  }

  #hasShortBytes(slot: number, start: number, end: number): boolean {
    return end - start <= SAVED_MAX && start >= 0 && end + 3 <= this.#heap.length && !this.isNull(slot);
  }

  #words(): DataView {
    return this.#view ?? this.#makeView();
  }

  #makeView(): DataView {
    const { buffer, byteOffset, length } = this.#heap;
    this.#view = new DataView(buffer, byteOffset, length);
    return this.#view;
  }

  #setLarge(slot: number, bytes: Uint8Array): void {
    this.#allocate(slot, bytes.length);
    this.#large!.set(slot, bytes);
  }

  /** Frees the old bytes of a cell, and returns where the new ones go. */
  #allocate(slot: number, length: number): number {
    let start = this.#start(slot);
    const oldLength = this.#end(slot) - start;
    if (start === LARGE) this.#large!.delete(slot);
    this.#live -= oldLength;
    if (length > HEAP_CELL_BYTES_MAX) {
      this.#large ??= new Map();
      this.#spans[2 * slot] = this.#spans[2 * slot + 1] = LARGE;
      if (this.#isMostlyGarbage()) this.#compact(0);
      return LARGE;
    }
    if (length > oldLength || start === LARGE || this.#isMostlyGarbage()) {
      this.#spans[2 * slot] = this.#spans[2 * slot + 1] = 0;
      if (this.#used + length > this.#heap.length || this.#isMostlyGarbage()) this.#compact(length);
      start = this.#used;
      this.#spans[2 * slot] = start;
      this.#used += length;
    }
    this.#spans[2 * slot + 1] = start + length;
    this.#live += length;
    return start;
  }

  /** A compaction visits every slot, so it also waits for as many bytes of garbage as there are slots. */
  #isMostlyGarbage(): boolean {
    return this.#used > 4 * this.#live + this.capacity + HEAP_CELL_BYTES_MAX;
  }

  #compact(room: number): void {
    const [spans, old] = [this.#spans, this.#heap];
    this.#view = undefined;
    this.#heap = new Uint8Array(Math.ceil(1.5 * (this.#live + room)) + this.capacity);
    if (this.#used === this.#live) {
      this.#heap.set(old.subarray(0, this.#used));
      return;
    }
    let used = 0;
    for (let slot = 0; slot < this.capacity; slot++) {
      const start = spans[2 * slot]!;
      // The cell is large, or has no bytes and starts at 0.
      if (spans[2 * slot + 1]! <= 0) continue;
      copyBytes(old, start, spans[2 * slot + 1]!, this.#heap, used);
      spans[2 * slot] = used;
      used += spans[2 * slot + 1]! - start;
      spans[2 * slot + 1] = used;
    }
    this.#used = used;
  }
}

const LOOP_BYTES_MAX = 48;

function copyBytes(source: Uint8Array, from: number, to: number, target: Uint8Array, at: number): void {
  if (to - from > LOOP_BYTES_MAX) target.set(source.subarray(from, to), at);
  else for (let i = from; i < to; i++) target[at + i - from] = source[i]!;
}

const scratch = new ByteWriter();

/** The cell of a deleted row has no bytes. */
const decoderOf = (Reader: typeof ByteReader) => (bytes: Uint8Array, from: number, to: number) =>
  from === to ? null : (new Reader(bytes, from).cell() as Cell);
const decodeCopy = decoderOf(ByteReader);
const decodeBorrowed = decoderOf(BorrowingReader);

/** Nested values, in the encoding of `cell-codec.ts`. */
class EncodedColumn extends HeapColumn {
  override get(slot: number): Cell {
    return this.decode(slot, decodeCopy);
  }

  override set(slot: number, cell: Cell): void {
    scratch.cell(cell);
    this.setBytes(slot, scratch.bytes, 0, scratch.length);
    scratch.clear();
  }

  override save(slot: number, target: OldCells, rowId: number, position: number): void {
    target.addEncoded(rowId, position, this.decode(slot, cheapCopy));
  }

  override replace(slot: number, cell: Cell, target: OldCells, rowId: number, position: number): void {
    this.save(slot, target, rowId, position);
    this.set(slot, cell);
  }

  protected override borrow(slot: number): Cell {
    return this.decode(slot, decodeBorrowed);
  }
}

/** Each chunk has its own dictionary, so unused values are freed without a pass over the table. */
class DictionaryColumn extends Column {
  readonly #indices = new Uint16Array(this.capacity);
  /** The first value is null. */
  #values: Cell[] = [null];
  #indexOfValue = new Map<Cell, number>([[null, 0]]);
  /** Whether each value is its own text. */
  #isAscii = true;

  get(slot: number): Cell {
    return this.#values[this.#indices[slot]!]!;
  }

  override text(slot: number): string | null {
    return this.#isAscii ? (this.get(slot) as string | null) : super.text(slot);
  }

  override prefetch(slot: number): number {
    return this.#indices[slot]!;
  }

  set(slot: number, cell: Cell): void {
    if (this.#values.length > 2 * this.capacity) this.#dropUnusedValues();
    this.#indices[slot] = this.#indexOf(cell);
  }

  override toArrow(size: number): Data {
    const indices = new Int32Array(size);
    for (let slot = 0; slot < size; slot++) {
      this.setNull(slot, this.#indices[slot] === 0);
      indices[slot] = Math.max(0, this.#indices[slot]! - 1);
    }
    const { nulls, bitmap } = this.arrowValidity(size);
    const [type, values] = dictionaryOf(this.type.type as Dictionary, this.#values.slice(1));
    return build(type, size, nulls, { values: indices, bitmap }, { dictionary: new Vector([values]) });
  }

  /** Copies the cells of an Arrow column. It decodes each value of a small dictionary once. */
  fill(data: Data, size: number): this {
    const { values, nullCount } = data;
    const known = new Uint16Array(Math.min(size, data.dictionary?.length ?? 0));
    for (let slot = 0; slot < size; slot++) {
      if (nullCount > 0 && isNullAt(data, slot)) continue;
      const at = Number(values[slot]);
      this.#indices[slot] = known[at] ||= this.#indexOf(this.type.read(data, slot));
    }
    return this;
  }

  #indexOf(cell: Cell): number {
    let index = this.#indexOfValue.get(cell);
    if (index === undefined) {
      index = this.#values.push(cell) - 1;
      this.#indexOfValue.set(cell, index);
      this.#isAscii &&= typeof cell === "string" && isAscii(cell);
    }
    return index;
  }

  #dropUnusedValues(): void {
    const old = this.#values;
    this.#values = [null];
    this.#indexOfValue = new Map([[null, 0]]);
    for (const [slot, index] of this.#indices.entries()) this.#indices[slot] = this.#indexOf(old[index]!);
  }
}

/** An Arrow column in a layout that differs from that of its writable copy. */
class ArrowColumn extends Column {
  override isShared = true;

  constructor(type: CellType, data: Data) {
    super(type, data.length);
    this.data = data;
  }

  get(slot: number): Cell {
    return this.type.read(this.data!, slot);
  }

  override get patchesMax(): number {
    return this.type.storage === "dictionary" ? 0 : PATCHES_MAX;
  }

  override copy(size: number, capacity: number): Column {
    if (this.type.storage !== "dictionary") return super.copy(size, capacity);
    return new DictionaryColumn(this.type, capacity).fill(this.data!, size);
  }

  protected override borrow(slot: number): Cell {
    return (this.type.borrow ?? this.type.read)(this.data!, slot);
  }

  set(): void {
    throw new Error("Invariant RW-17: a shared column is copied before it is written");
  }
}

function hasOffsets({ typeId }: DataType): boolean {
  return typeId === Type.Utf8 || typeId === Type.Binary;
}

function fixedColumn(type: CellType, values: BufferArray): Column {
  if (type.storage === "float") return new FloatColumn(type, values as FloatArray);
  if (type.storage === "int64") return new Int64Column(type, values as BigInt64Array);
  return new IntegerColumn(type, values as Int32Array);
}

export function emptyColumn(type: CellType, capacity: number): Column {
  if (type.storage === "dictionary") return new DictionaryColumn(type, capacity);
  if (type.storage !== "bytes" && type.storage !== "encoded")
    return fixedColumn(type, newArray(type.type, capacity));
  const Heap = type.storage === "bytes" ? HeapColumn : EncodedColumn;
  return new Heap(type, new Int32Array(2 * capacity), 2, NO_BYTES);
}

function firstItems<A extends BufferArray>(array: A, count: number): A {
  return array.length === count ? array : (array.subarray(0, count) as A);
}

/** A shared column over the buffers of `data`, which has rows. */
export function columnOver(type: CellType, data: Data): Column {
  const { length, values, valueOffsets } = data;
  if (hasOffsets(type.type)) {
    return new HeapColumn(type, firstItems(valueOffsets, length + 1), 1, values ?? NO_BYTES).over(data);
  }
  if (isNumeric(type) && !DataType.isBool(type.type))
    return fixedColumn(type, firstItems(values, length)).over(data);
  return new ArrowColumn(type, data);
}
