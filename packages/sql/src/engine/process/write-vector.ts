/** Copies Arrow columns into vectors of the engine. */
import duckdb, { type LogicalType, type Vector } from "@duckdb/node-bindings";
import { type Data, type FixedSizeList, type Map_, Type } from "@khonsu/core/apache-arrow";
import { copyBits } from "@khonsu/core/internal";
import { fixedValues, uuids } from "./fixed-values.ts";
import { gatherRows } from "./gather-rows.ts";
import { writeBytes, writeChosenBytes } from "./write-bytes.ts";

/**
 * Rows `start` to `start + length` of a column. A vector has room for 2048 rows, the child of a list for
 * more.
 */
export function writeVector(
  vector: Vector,
  logical: LogicalType,
  data: Data,
  start: number,
  length: number,
): void {
  if (length === 0) return;
  writeValidity(vector, data, start, length);
  if (duckdb.get_type_id(logical) === duckdb.Type.UUID) {
    copyInto(vector, uuids(data, start, length));
    return;
  }
  const { type } = data;
  switch (type.typeId) {
    case Type.Null:
      break;
    case Type.Utf8:
    case Type.LargeUtf8:
    case Type.Utf8View:
    case Type.Binary:
    case Type.LargeBinary:
    case Type.BinaryView:
    case Type.FixedSizeBinary:
      writeBytes(vector, data, start, length);
      break;
    case Type.Dictionary:
      writeDictionary(vector, logical, data, start, length);
      break;
    case Type.Struct:
      for (const [i, child] of data.children.entries()) {
        const inner = duckdb.struct_type_child_type(logical, i);
        writeVector(duckdb.struct_vector_get_child(vector, i), inner, child, start, length);
      }
      if (data.nullCount > 0) nullMembers(vector, logical, length);
      break;
    case Type.FixedSizeList: {
      const size = (type as FixedSizeList).listSize;
      const inner = duckdb.array_type_child_type(logical);
      const child = data.children[0]!;
      writeVector(duckdb.array_vector_get_child(vector), inner, child, start * size, length * size);
      break;
    }
    case Type.List:
    case Type.LargeList:
      writeList(vector, duckdb.list_type_child_type(logical), data, start, length);
      break;
    case Type.Map:
      writeMap(vector, logical, data as Data<Map_>, start, length);
      break;
    default:
      copyInto(vector, fixedValues(data, logical, start, length));
  }
}

function copyInto(vector: Vector, { buffer, byteOffset, byteLength }: ArrayBufferView): void {
  duckdb.copy_data_to_vector(vector, 0, buffer as ArrayBuffer, byteOffset, byteLength);
}

/** Arrow and the engine both use a bit for each row, which is set if there is a value. */
function writeValidity(vector: Vector, data: Data, start: number, length: number): void {
  if (data.nullCount === 0 || data.nullBitmap === undefined || data.nullBitmap === null) {
    if (data.type.typeId !== Type.Null) return;
  }
  duckdb.vector_ensure_validity_writable(vector);
  const bytes = new Uint8Array(Math.ceil(length / 64) * 8);
  if (data.type.typeId !== Type.Null) copyBits(data.nullBitmap, data.offset + start, bytes, 0, length);
  duckdb.copy_data_to_vector_validity(vector, 0, bytes.buffer, 0, bytes.length);
}

/** In Arrow the members of a null struct may hold anything. The engine reads them without the struct. */
function nullMembers(struct: Vector, logical: LogicalType, length: number): void {
  const size = Math.ceil(length / 64) * 8;
  const outer = duckdb.vector_get_validity(struct, size);
  if (outer === null || duckdb.get_type_id(logical) !== duckdb.Type.STRUCT) return;
  for (let i = 0; i < duckdb.struct_type_child_count(logical); i++) {
    const member = duckdb.struct_vector_get_child(struct, i);
    const own = duckdb.vector_get_validity(member, size);
    const bits = Uint8Array.from(outer, (byte, at) => byte & (own?.[at] ?? 0xff));
    duckdb.vector_ensure_validity_writable(member);
    duckdb.copy_data_to_vector_validity(member, 0, bits.buffer, 0, size);
    nullMembers(member, duckdb.struct_type_child_type(logical, i), length);
  }
}

/** A column with a dictionary becomes one without. */
function writeDictionary(
  vector: Vector,
  logical: LogicalType,
  data: Data,
  start: number,
  length: number,
): void {
  const [dictionary] = data.dictionary!.data;
  if (dictionary === undefined || dictionary.length === 0) return;
  const indices = data.values as ArrayLike<number | bigint>;
  const isText = [Type.Utf8, Type.LargeUtf8].includes(dictionary.type.typeId);
  // A null row may have any index, such as the -1 of pandas.
  const rows = Array.from({ length }, (_, row) =>
    data.getValid(start + row) ? Number(indices[start + row]) : 0,
  );
  if (isText && dictionary.nullCount === 0) {
    writeChosenBytes(vector, dictionary, rows);
    return;
  }
  const plain = gatherRows(
    dictionary,
    rows.map((row) => [row, row + 1]),
  );
  writeVector(vector, logical, plain, 0, length);
  // A row is null if it has no index, and if the value at its index is null.
  if (plain.nullCount > 0 && plain.typeId !== Type.Null)
    writeNulls(vector, length, (row) => data.getValid(start + row) && plain.getValid(row));
  nullMembers(vector, logical, length);
}

function writeNulls(vector: Vector, length: number, isValid: (row: number) => boolean): void {
  const bits = new Uint8Array(Math.ceil(length / 64) * 8);
  for (let row = 0; row < length; row++) if (isValid(row)) bits[row >> 3]! |= 1 << (row & 7);
  duckdb.copy_data_to_vector_validity(vector, 0, bits.buffer, 0, bits.length);
}

function writeEntries(
  vector: Vector,
  data: Data,
  start: number,
  length: number,
): readonly [from: number, size: number] {
  const offsets = data.valueOffsets as Int32Array | BigInt64Array;
  const from = Number(offsets[start]);
  const entries = new BigUint64Array(length * 2);
  for (let row = 0; row < length; row++) {
    const at = Number(offsets[start + row]);
    entries[row * 2] = BigInt(at - from);
    entries[row * 2 + 1] = BigInt(Number(offsets[start + row + 1]) - at);
  }
  copyInto(vector, entries);
  const size = Number(offsets[start + length]) - from;
  duckdb.list_vector_reserve(vector, size);
  duckdb.list_vector_set_size(vector, size);
  return [from, size];
}

function writeList(vector: Vector, inner: LogicalType, data: Data, start: number, length: number): void {
  const [from, size] = writeEntries(vector, data, start, length);
  writeVector(duckdb.list_vector_get_child(vector), inner, data.children[0]!, from, size);
}

/** A map is a list of structs. */
function writeMap(
  vector: Vector,
  logical: LogicalType,
  data: Data<Map_>,
  start: number,
  length: number,
): void {
  const [from, size] = writeEntries(vector, data, start, length);
  const entries = duckdb.list_vector_get_child(vector);
  const inner = [duckdb.map_type_key_type(logical), duckdb.map_type_value_type(logical)];
  for (const [i, child] of data.children[0]!.children.entries())
    writeVector(duckdb.struct_vector_get_child(entries, i), inner[i]!, child, from, size);
}
