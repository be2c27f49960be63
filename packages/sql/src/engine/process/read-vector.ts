/**
 * Copies vectors of the engine into Arrow columns. The engine frees a chunk when its JavaScript wrapper is
 * collected.
 */

import duckdb, { type LogicalType, type Vector } from "@duckdb/node-bindings";
import {
  Type as ArrowType,
  type Data,
  type DataType,
  type FixedSizeList,
  type Map_,
  makeData,
  type Struct,
} from "@khonsu/core/apache-arrow";
import { bitsOf, bytesColumn, isBitSet, uuidOfDigits } from "@khonsu/core/internal";
import { gatherRows } from "./gather-rows.ts";
import { readBytes } from "./read-bytes.ts";
import { ENTRY_BYTES } from "./text-entry.ts";

const { Type } = duckdb;

const DAY_MICROS = 86_400_000_000n;

/** The first `length` values of a vector. */
export function readVector(vector: Vector, logical: LogicalType, type: DataType, length: number): Data {
  const nullBitmap = validityOf(vector, length);
  const nullCount = nullBitmap === undefined ? 0 : length - countBits(nullBitmap, length);
  const common = { length, nullCount, nullBitmap };
  switch (duckdb.get_type_id(logical)) {
    case Type.SQLNULL:
      return makeData({ type: type as never, length });
    case Type.BOOLEAN:
      return makeData({
        type,
        ...common,
        data: bitsOf(duckdb.vector_get_data(vector, length), Boolean),
      } as never);
    case Type.VARCHAR:
    case Type.BLOB:
      return makeData({
        type,
        ...common,
        ...readBytes(vector, length, (row) => isNull(nullBitmap, row)),
      } as never);
    case Type.ENUM:
      return textData(type, common, readEnum(vector, logical, length, nullBitmap));
    case Type.UUID:
      return textData(type, common, readUuids(vector, length));
    case Type.DECIMAL:
      return makeData({ type, ...common, data: readDecimals(vector, logical, length) } as never);
    case Type.INTERVAL:
      return makeData({ type, ...common, data: readIntervals(vector, length) } as never);
    case Type.STRUCT: {
      const children = (type as Struct).children.map((child, i) =>
        readVector(
          duckdb.struct_vector_get_child(vector, i),
          duckdb.struct_type_child_type(logical, i),
          child.type,
          length,
        ),
      );
      return makeData({ type, ...common, children } as never);
    }
    case Type.ARRAY: {
      const { listSize, children } = type as FixedSizeList;
      const inner = duckdb.array_type_child_type(logical);
      const child = readVector(
        duckdb.array_vector_get_child(vector),
        inner,
        children[0]!.type,
        length * listSize,
      );
      return makeData({ type, ...common, child } as never);
    }
    case Type.LIST:
      return readList(vector, duckdb.list_type_child_type(logical), type, common);
    case Type.MAP:
      return readMap(vector, logical, type as Map_, common);
    default:
      return makeData({ type, ...common, data: readFixed(vector, type, length) } as never);
  }
}

interface Common {
  readonly length: number;
  readonly nullCount: number;
  readonly nullBitmap: Uint8Array | undefined;
}

/** Arrow and the engine both use a bit for each row, which is set if there is a value. */
function validityOf(vector: Vector, length: number): Uint8Array | undefined {
  const validity = duckdb.vector_get_validity(vector, Math.ceil(length / 64) * 8);
  return validity === null ? undefined : copyOf(validity);
}

function copyOf(bytes: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(bytes);
}

function countBits(bitmap: Uint8Array, length: number): number {
  let count = 0;
  for (let row = 0; row < length; row++) count += (bitmap[row >> 3]! >> (row & 7)) & 1;
  return count;
}

function isNull(bitmap: Uint8Array | undefined, row: number): boolean {
  return bitmap !== undefined && !isBitSet(bitmap, row);
}

function readFixed(vector: Vector, type: DataType, length: number): ArrayBufferView {
  const ArrayType = type.ArrayType as unknown as {
    new (buffer: ArrayBufferLike): ArrayBufferView;
    BYTES_PER_ELEMENT: number;
  };
  const width = type.typeId === ArrowType.Decimal ? ENTRY_BYTES : ArrayType.BYTES_PER_ELEMENT;
  return new ArrayType(copyOf(duckdb.vector_get_data(vector, length * width)).buffer);
}

function readEnum(
  vector: Vector,
  logical: LogicalType,
  length: number,
  nulls: Uint8Array | undefined,
): readonly string[] {
  const names = Array.from({ length: duckdb.enum_dictionary_size(logical) }, (_, i) =>
    duckdb.enum_dictionary_value(logical, i),
  );
  const width =
    { [Type.UTINYINT]: 1, [Type.USMALLINT]: 2 }[duckdb.enum_internal_type(logical) as number] ?? 4;
  const bytes = copyOf(duckdb.vector_get_data(vector, length * width)) as Buffer;
  const indices = Buffer.from(bytes.buffer);
  return Array.from({ length }, (_, row) =>
    isNull(nulls, row) ? "" : names[indices.readUIntLE(row * width, width)]!,
  );
}

/** A UUID is a number of 128 bits whose highest bit is inverted. */
function readUuids(vector: Vector, length: number): readonly string[] {
  const words = new BigUint64Array(copyOf(duckdb.vector_get_data(vector, length * ENTRY_BYTES)).buffer);
  return Array.from({ length }, (_, row) => {
    const high = (words[row * 2 + 1]! ^ (1n << 63n)).toString(16).padStart(16, "0");
    return uuidOfDigits(high + words[row * 2]!.toString(16).padStart(16, "0"));
  });
}

function textData(type: DataType, common: Common, texts: readonly string[]): Data {
  const pieces = texts.map((text, row) => (isNull(common.nullBitmap, row) ? null : Buffer.from(text)));
  return bytesColumn(type, pieces);
}

/** The engine stores a decimal number in 2, 4, 8 or 16 bytes, by its precision. */
function readDecimals(vector: Vector, logical: LogicalType, length: number): Uint32Array {
  const width =
    { [Type.SMALLINT]: 2, [Type.INTEGER]: 4, [Type.BIGINT]: 8 }[
      duckdb.decimal_internal_type(logical) as number
    ] ?? ENTRY_BYTES;
  const bytes = copyOf(duckdb.vector_get_data(vector, length * width));
  if (width === ENTRY_BYTES) return new Uint32Array(bytes.buffer);
  const values =
    width === 8
      ? new BigInt64Array(bytes.buffer)
      : width === 4
        ? new Int32Array(bytes.buffer)
        : new Int16Array(bytes.buffer);
  const words = new BigInt64Array(length * 2);
  for (let row = 0; row < length; row++) {
    const value = BigInt(values[row]!);
    words[row * 2] = value;
    words[row * 2 + 1] = value < 0n ? -1n : 0n;
  }
  return new Uint32Array(words.buffer);
}

/** Months, days and microseconds become months, days and nanoseconds. */
function readIntervals(vector: Vector, length: number): Int32Array {
  const words = new Int32Array(copyOf(duckdb.vector_get_data(vector, length * ENTRY_BYTES)).buffer);
  const times = new BigInt64Array(words.buffer);
  for (let row = 0; row < length; row++) {
    const micros = times[row * 2 + 1]!;
    // 64 bits of nanoseconds hold only 292 years.
    const days = BigInt.asIntN(64, micros * 1000n) === micros * 1000n ? 0n : micros / DAY_MICROS;
    words[row * 4 + 1]! += Number(days);
    times[row * 2 + 1] = (micros - days * DAY_MICROS) * 1000n;
  }
  return words;
}

interface Entries {
  readonly valueOffsets: Int32Array;
  /** Which rows of the child are needed, in order; undefined if it is all of them. */
  readonly ranges: readonly (readonly [start: number, end: number])[] | undefined;
  readonly size: number;
}

/** A list is a start and a length in the child. */
function readEntries(vector: Vector, { length, nullBitmap }: Common): Entries {
  const size = duckdb.list_vector_get_size(vector);
  const entries = new BigUint64Array(copyOf(duckdb.vector_get_data(vector, length * ENTRY_BYTES)).buffer);
  const valueOffsets = new Int32Array(length + 1);
  const ranges: [number, number][] = [];
  let isInOrder = true;
  for (let row = 0; row < length; row++) {
    const start = valueOffsets[row]!;
    const count = isNull(nullBitmap, row) ? 0 : Number(entries[row * 2 + 1]);
    valueOffsets[row + 1] = start + count;
    if (count === 0) continue;
    const from = Number(entries[row * 2]);
    if (from !== start) isInOrder = false;
    ranges.push([from, from + count]);
  }
  return { valueOffsets, ranges: isInOrder && valueOffsets[length] === size ? undefined : ranges, size };
}

function readList(vector: Vector, inner: LogicalType, type: DataType, common: Common): Data {
  const { valueOffsets, ranges, size } = readEntries(vector, common);
  const all = readVector(duckdb.list_vector_get_child(vector), inner, type.children[0]!.type, size);
  const child = ranges === undefined ? all : gatherRows(all, ranges);
  return makeData({ type, ...common, valueOffsets, child } as never);
}

/** A map is a list of structs. */
function readMap(vector: Vector, logical: LogicalType, type: Map_, common: Common): Data {
  const { valueOffsets, ranges, size } = readEntries(vector, common);
  const entries = duckdb.list_vector_get_child(vector);
  const struct = type.children[0]!.type as Struct;
  const inner = [duckdb.map_type_key_type(logical), duckdb.map_type_value_type(logical)];
  const children = struct.children.map((child, i) =>
    readVector(duckdb.struct_vector_get_child(entries, i), inner[i]!, child.type, size),
  );
  const all = makeData({ type: struct, length: size, nullCount: 0, children });
  const child = ranges === undefined ? all : gatherRows(all, ranges);
  return makeData({ type, ...common, valueOffsets, child } as never);
}
