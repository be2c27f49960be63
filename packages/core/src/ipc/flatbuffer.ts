/**
 * Reads flatbuffers from untrusted sources. Every position is checked before it is used. The number of visits
 * to tables is limited, so that tables which refer to each other in a loop, or to one table many times,
 * cannot exhaust time or memory. The generated readers of apache-arrow check nothing: beyond the end they
 * read zeros, as many as a length claims. Source: the FlatBuffers binary format, "Internals".
 */

/** The positions of a table and of its vtable. */
export interface FlatTable {
  readonly at: number;
  readonly vtable: number;
  readonly vtableSize: number;
}

export interface Vector {
  readonly at: number;
  readonly length: number;
}

/** The bytes are not a flatbuffer with the expected schema. */
export class FlatBufferError extends Error {
  override readonly name = "FlatBufferError";
}

export class FlatBuffer {
  readonly #view: DataView;
  readonly #length: number;
  #visits: number;

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#length = bytes.byteLength;
    this.#visits = bytes.byteLength >>> 1;
  }

  root(): FlatTable {
    return this.#table(this.#uint32(0));
  }

  /** The table that field `index` refers to. */
  child(table: FlatTable, index: number): FlatTable | undefined {
    const at = this.offsetOfField(table, index, 4);
    return at === undefined ? undefined : this.#table(at + this.#uint32(at));
  }

  /** The vector of field `index`, whose elements have `size` bytes each. */
  vector(table: FlatTable, index: number, size: number): Vector | undefined {
    const field = this.offsetOfField(table, index, 4);
    if (field === undefined) return undefined;
    const at = field + this.#uint32(field);
    const length = this.#uint32(at);
    if (length * size > this.#length - at - 4)
      throw new FlatBufferError(`a vector of ${length} is beyond the end`);
    return { at: at + 4, length };
  }

  /** The tables in the vector of field `index`. */
  children(table: FlatTable, index: number): FlatTable[] {
    const vector = this.vector(table, index, 4);
    if (vector === undefined) return [];
    return Array.from({ length: vector.length }, (_, i) => {
      const at = vector.at + 4 * i;
      return this.#table(at + this.#uint32(at));
    });
  }

  /** 0 if the field is absent. */
  uint8(table: FlatTable, index: number): number {
    const at = this.offsetOfField(table, index, 1);
    return at === undefined ? 0 : this.#view.getUint8(at);
  }

  /** 0 if the field is absent. */
  uint16(table: FlatTable, index: number): number {
    const at = this.offsetOfField(table, index, 2);
    return at === undefined ? 0 : this.#view.getUint16(at, true);
  }

  /** 0 if the field is absent. */
  int64(table: FlatTable, index: number): number {
    const at = this.offsetOfField(table, index, 8);
    return at === undefined ? 0 : this.int64At(at);
  }

  /** Reads a 64-bit integer. Throws unless it is a non-negative safe integer. */
  int64At(at: number): number {
    const value = this.#view.getBigInt64(at, true);
    if (value < 0n || value > BigInt(Number.MAX_SAFE_INTEGER))
      throw new FlatBufferError(`${value} is no size`);
    return Number(value);
  }

  /** Whether the 64-bit integer is -1. */
  isAllOnes(at: number): boolean {
    return this.#view.getBigInt64(at, true) === -1n;
  }

  #table(at: number): FlatTable {
    if (this.#visits-- <= 0) throw new FlatBufferError("tables are referenced too many times");
    const vtable = at - this.#int32(at);
    if (vtable < 0 || vtable + 4 > this.#length) throw new FlatBufferError("a table has no field offsets");
    const vtableSize = this.#view.getUint16(vtable, true);
    const size = this.#view.getUint16(vtable + 2, true);
    if (
      vtableSize < 4 ||
      vtableSize % 2 !== 0 ||
      vtable + vtableSize > this.#length ||
      at + size > this.#length
    ) {
      throw new FlatBufferError("a table is beyond the end");
    }
    return { at, vtable, vtableSize };
  }

  /** The position of field `index`, which has `bytes` bytes; undefined if the field is absent. */
  offsetOfField({ at, vtable, vtableSize }: FlatTable, index: number, bytes: number): number | undefined {
    const entry = 4 + 2 * index;
    if (entry + 2 > vtableSize) return undefined;
    const offset = this.#view.getUint16(vtable + entry, true);
    if (offset === 0) return undefined;
    // Go's builder shares a vtable between tables of different sizes, so the stated size is not an upper
    // bound.
    if (offset < 4 || at + offset + bytes > this.#length)
      throw new FlatBufferError("a field is outside of its table");
    return at + offset;
  }

  #uint32(at: number): number {
    if (at + 4 > this.#length) throw new FlatBufferError("an offset is beyond the end");
    return this.#view.getUint32(at, true);
  }

  #int32(at: number): number {
    if (at < 0 || at + 4 > this.#length) throw new FlatBufferError("an offset is beyond the end");
    return this.#view.getInt32(at, true);
  }
}
