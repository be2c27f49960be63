/** Chooses the form of a column by its type. It also has those for dictionaries and other Arrow layouts. */
import { type Data, DataType, type Dictionary, Vector } from "apache-arrow";
import { isNullAt } from "../../arrow/bitmap.ts";
import { asBytes, type BufferArray, build, newArray } from "../../arrow/build-data.ts";
import { byteString, type Cell, isAscii } from "../../cells/cell.ts";
import { type CellType, dictionaryOf, isNumeric } from "../../cells/cell-types.ts";
import { ChunkColumn, newFixedColumn, PATCHES_MAX } from "./column.ts";
import { emptyHeapColumn, HeapColumn, hasOffsets, NO_BYTES } from "./heap-column.ts";

/** Each chunk has its own dictionary, so unused values are freed without a pass over the table. */
class DictionaryColumn extends ChunkColumn {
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
    const own = this.#indices.subarray(0, size);
    for (let slot = 0; slot < size; slot++) indices[slot] = Math.max(0, own[slot]! - 1);
    this.validity = undefined;
    for (let slot = own.indexOf(0); slot >= 0 && slot < size; slot++) this.setNull(slot, own[slot] === 0);
    const { nulls, bitmap } = this.arrowValidity(0, size);
    const [type, values] = dictionaryOf(this.type.type as Dictionary, this.#values.slice(1));
    return build(type, size, nulls, { values: indices, bitmap }, { dictionary: new Vector([values]) });
  }

  protected empty(capacity: number): ChunkColumn {
    return new DictionaryColumn(this.type, capacity);
  }

  /** Copies the cells of an Arrow column. It decodes each value of a small dictionary once. */
  fill(data: Data, size: number): this {
    const { values, nullCount } = data;
    const known = new Uint16Array(Math.min(size, data.dictionary?.length ?? 0));
    const indices = this.#indices;
    for (let slot = 0; slot < size; slot++) {
      if (nullCount > 0 && isNullAt(data, slot)) continue;
      const at = Number(values[slot]);
      indices[slot] = known[at] ||= this.#indexOf(this.type.read(data, slot));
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

/** A form of a column that is always shared. */
export abstract class ReadOnlyColumn extends ChunkColumn {
  override isShared = true;

  set(): void {
    throw new Error("Invariant RW-17: a shared column is copied before it is written");
  }

  protected empty(capacity: number): ChunkColumn {
    return emptyColumn(this.type, capacity);
  }
}

/** An Arrow column in a layout that differs from that of its writable copy. */
class ArrowColumn extends ReadOnlyColumn {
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

  override copy(size: number, capacity: number): ChunkColumn {
    if (this.type.storage !== "dictionary") return super.copy(size, capacity);
    return new DictionaryColumn(this.type, capacity).fill(this.data!, size);
  }

  override borrow(slot: number): Cell {
    return (this.type.borrow ?? this.type.read)(this.data!, slot);
  }
}

/** Decimals, UUIDs and other bytes of a fixed width. */
class FixedBytesColumn extends ArrowColumn {
  readonly #bytes: Uint8Array;
  readonly #width: number;

  constructor(type: CellType, data: Data) {
    super(type, data);
    this.#bytes = asBytes(data.values);
    this.#width = data.stride * data.values.BYTES_PER_ELEMENT;
    this.over(data);
  }

  override get(slot: number): Cell {
    return this.isNull(slot) ? null : byteString(this.#bytes, slot * this.#width, (slot + 1) * this.#width);
  }

  override prefetch(slot: number): number {
    return this.#bytes[slot * this.#width] ?? 0;
  }
}

export function emptyColumn(type: CellType, capacity: number): ChunkColumn {
  if (type.storage === "dictionary") return new DictionaryColumn(type, capacity);
  if (type.storage !== "bytes" && type.storage !== "encoded")
    return newFixedColumn(type, newArray(type.type, capacity));
  return emptyHeapColumn(type, capacity);
}

function firstItems<A extends BufferArray>(array: A, count: number): A {
  return array.length === count ? array : (array.subarray(0, count) as A);
}

/** A shared column over the buffers of `data`, which has rows. */
export function columnOver(type: CellType, data: Data): ChunkColumn {
  const { length, values, valueOffsets } = data;
  if (hasOffsets(type.type)) {
    return new HeapColumn(type, firstItems(valueOffsets, length + 1), 1, values ?? NO_BYTES).over(data);
  }
  if (isNumeric(type) && !DataType.isBool(type.type))
    return newFixedColumn(type, firstItems(values, length)).over(data);
  const hasFixedBytes = DataType.isDecimal(type.type) || DataType.isFixedSizeBinary(type.type);
  return hasFixedBytes ? new FixedBytesColumn(type, data) : new ArrowColumn(type, data);
}
