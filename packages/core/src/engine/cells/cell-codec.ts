/**
 * Cells and keys as bytes: a tag, and then the value. Change records use this encoding, and so do columns of
 * nested values. docs/internals/spec/change-record.md has the format.
 */

import { byteString, type Cell, copyByteString } from "../../cells/cell.ts";
import { writeVarint } from "../../varint.ts";

const Tag = {
  null: 0,
  false: 1,
  true: 2,
  natural: 3,
  negative: 4,
  float: 5,
  int64: 6,
  uint64: 7,
  byteString: 8,
  bytes: 9,
  list: 10,
} as const;

const BYTES_MIN = 1024;
/** A larger buffer is not kept for the next use. */
const KEPT_BYTES_MAX = 1 << 20;
const VARINT_BYTES_MAX = 5;
const RESERVED_ITEMS_MAX = 64;

export class ByteWriter {
  bytes: Uint8Array = new Uint8Array(BYTES_MIN);
  length = 0;
  #view = new DataView(this.bytes.buffer);

  clear(): this {
    if (this.bytes.length > KEPT_BYTES_MAX) this.resize(BYTES_MIN, 0);
    this.length = 0;
    return this;
  }

  byte(value: number): void {
    const at = this.length;
    if (at === this.bytes.length) this.resize(2 * at, at);
    this.bytes[at] = value;
    this.length = at + 1;
  }

  /** An integer from 0 to 2^32 - 1, in groups of seven bits. */
  varint(value: number): void {
    if (value < 128) this.byte(value);
    else this.#longVarint(value);
  }

  #longVarint(value: number): void {
    const at = this.reserve(VARINT_BYTES_MAX);
    this.length = writeVarint(this.bytes, at, value);
  }

  float(value: number): void {
    const at = this.reserve(8);
    this.#view.setFloat64(at, value, true);
  }

  blob(value: Uint8Array): void {
    this.varint(value.length);
    const at = this.reserve(value.length);
    this.bytes.set(value, at);
  }

  byteString(value: string): void {
    this.varint(value.length);
    const at = this.reserve(value.length);
    copyByteString(value, this.bytes, at);
  }

  cell(cell: Cell | boolean): void {
    if (typeof cell === "number") {
      const isInteger = (cell | 0) === cell && (cell !== 0 || 1 / cell > 0);
      this.byte(!isInteger ? Tag.float : cell < 0 ? Tag.negative : Tag.natural);
      if (isInteger) this.varint(cell < 0 ? ~cell : cell);
      else this.float(cell);
    } else if (typeof cell === "string") {
      this.byte(Tag.byteString);
      this.byteString(cell);
    } else if (typeof cell === "bigint") {
      this.byte(cell < 0n ? Tag.int64 : Tag.uint64);
      const at = this.reserve(8);
      this.#view.setBigInt64(at, cell, true);
    } else if (cell === null || typeof cell === "boolean") {
      this.byte(cell === null ? Tag.null : cell ? Tag.true : Tag.false);
    } else if (cell instanceof Uint8Array) {
      this.byte(Tag.bytes);
      this.blob(cell);
    } else {
      this.byte(Tag.list);
      this.varint(cell.length);
      for (const item of cell) this.cell(item);
    }
  }

  /** Returns the position of `size` further bytes. It may replace `bytes`. */
  protected reserve(size: number): number {
    const at = this.length;
    if (at + size > this.bytes.length) this.resize(8 * Math.ceil((at + size) / 4), at);
    this.length = at + size;
    return at;
  }

  protected resize(capacity: number, used: number): void {
    const bytes = new Uint8Array(capacity);
    bytes.set(this.bytes.subarray(0, used));
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer);
  }
}

/** Its methods throw a RangeError at the end of the bytes, or for an unknown tag. */
export class ByteReader {
  readonly bytes: Uint8Array;
  position: number;
  /** Many short records have no cell that needs one. */
  #knownView: DataView | undefined = undefined;

  constructor(bytes: Uint8Array, position = 0) {
    this.bytes = bytes;
    this.position = position;
  }

  get #view(): DataView {
    this.#knownView ??= new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
    return this.#knownView;
  }

  get isAtEnd(): boolean {
    return this.position === this.bytes.length;
  }

  byte(): number {
    const byte = this.bytes[this.position];
    if (byte === undefined) throw endOfBytes();
    this.position++;
    return byte;
  }

  varint(): number {
    const first = this.byte();
    return first < 128 ? first : this.#longVarint(first);
  }

  #longVarint(first: number): number {
    const { bytes } = this;
    let { position } = this;
    let value = first & 127;
    for (let bits = 7; bits < 7 * VARINT_BYTES_MAX; bits += 7) {
      const byte = bytes[position++];
      if (byte === undefined) throw endOfBytes();
      value |= (byte & 127) << bits;
      if (byte >= 128) continue;
      this.position = position;
      return value >>> 0;
    }
    throw new RangeError("an integer has more than 32 bits");
  }

  /** The length of a list whose items take at least one byte each. */
  count(): number {
    const count = this.varint();
    if (count > this.bytes.length - this.position) throw new RangeError("a list is longer than its bytes");
    return count;
  }

  float(): number {
    return this.#view.getFloat64(this.skip(8), true);
  }

  /** A copy, since the buffer may be reused. */
  blob(): Uint8Array {
    const at = this.skip(this.varint());
    return new Uint8Array(this.bytes.subarray(at, this.position));
  }

  byteString(): string {
    const at = this.skip(this.varint());
    return byteString(this.bytes, at, this.position);
  }

  cell(): Cell | boolean {
    const tag = this.byte();
    return tag === Tag.natural ? this.varint() : this.#otherCell(tag);
  }

  #otherCell(tag: number): Cell | boolean {
    switch (tag) {
      case Tag.negative:
        return ~this.varint();
      case Tag.float:
        return this.float();
      case Tag.byteString:
        return this.byteString();
      case Tag.null:
        return null;
      case Tag.false:
      case Tag.true:
        return tag === Tag.true;
      case Tag.int64:
        return this.#view.getBigInt64(this.skip(8), true);
      case Tag.uint64:
        return this.#view.getBigUint64(this.skip(8), true);
      case Tag.bytes:
        return this.blob();
      case Tag.list:
        return this.#list();
      default:
        throw new RangeError(`a value has the unknown tag ${tag}`);
    }
  }

  #list(): Cell[] {
    const count = this.count();
    // Each of many nested lists may claim all the remaining bytes, so a long one grows as it is read.
    const cells = new Array<Cell>(Math.min(count, RESERVED_ITEMS_MAX));
    for (let i = 0; i < count; i++) cells[i] = this.cell() as Cell;
    return cells;
  }

  /** Returns the position of the skipped bytes. */
  protected skip(size: number): number {
    const at = this.position;
    if (at + size > this.bytes.length) throw endOfBytes();
    this.position = at + size;
    return at;
  }
}

/** For cells that are used at once, since it does not copy their bytes. */
export class BorrowingReader extends ByteReader {
  override blob(): Uint8Array {
    return this.bytes.subarray(this.skip(this.varint()), this.position);
  }
}

function endOfBytes(): RangeError {
  return new RangeError("the bytes end within a value");
}
