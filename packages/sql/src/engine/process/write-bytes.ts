/**
 * Copies text and bytes into vectors of the engine. All long values of a vector are copied as one buffer,
 * into which the entries then point. A call for each value would take most of the time.
 */
import { isUtf8 } from "node:buffer";
import duckdb, { type Vector as EngineVector } from "@duckdb/node-bindings";
import {
  Binary,
  BinaryView,
  type Data,
  type DataType,
  type FixedSizeBinary,
  LargeBinary,
  Type,
  Vector,
} from "@khonsu/core/apache-arrow";
import { addressAt, ENTRY_BYTES, ENTRY_WORDS, INLINE_BYTES, setAddress } from "./text-entry.ts";

/** The range of each row's value in `bytes`. */
interface Spans {
  readonly bytes: Uint8Array;
  readonly starts: ArrayLike<number>;
  readonly ends: ArrayLike<number>;
}

/** Rows `start` to `start + length` of a column of text or bytes. */
export function writeBytes(vector: EngineVector, data: Data, start: number, length: number): void {
  const spans = spansOf(data, start, length);
  const isText = [Type.Utf8, Type.LargeUtf8].includes(data.type.typeId);
  writeSpans(vector, isText && !isUtf8(spans.bytes) ? encoded(data, start, length) : spans, length);
}

/** @param rows the row of the dictionary for each row of the vector */
export function writeChosenBytes(vector: EngineVector, dictionary: Data, rows: ArrayLike<number>): void {
  const { length } = rows;
  const bytesAt = bytesReader(dictionary);
  const indexes = new Map<number, number>();
  for (let i = 0; i < length; i++) if (!indexes.has(rows[i]!)) indexes.set(rows[i]!, indexes.size);
  const distinct = joined([...indexes.keys()].map((row) => bytesAt(row)));
  const starts = Array.from({ length }, (_, i) => distinct.starts[indexes.get(rows[i]!)!]!);
  const ends = Array.from({ length }, (_, i) => distinct.ends[indexes.get(rows[i]!)!]!);
  writeSpans(vector, { bytes: distinct.bytes, starts, ends }, length);
}

function spansOf(data: Data, start: number, length: number): Spans {
  switch (data.type.typeId) {
    case Type.FixedSizeBinary: {
      const { byteWidth } = data.type as FixedSizeBinary;
      const bytes = data.values.subarray(start * byteWidth, (start + length) * byteWidth);
      const offsets = Int32Array.from({ length: length + 1 }, (_, row) => row * byteWidth);
      return { bytes, starts: offsets, ends: offsets.subarray(1) };
    }
    case Type.Utf8View:
    case Type.BinaryView:
      return encoded(data, start, length);
    default: {
      const all = data.valueOffsets as Int32Array | BigInt64Array;
      const first = Number(all[start]);
      const offsets = new Float64Array(length + 1);
      for (let row = 0; row <= length; row++) offsets[row] = Number(all[start + row]) - first;
      const bytes = data.values.subarray(first, first + offsets[length]!);
      return { bytes, starts: offsets, ends: offsets.subarray(1) };
    }
  }
}

function encoded(data: Data, start: number, length: number): Spans {
  const bytesAt = bytesReader(data);
  return joined(Array.from({ length }, (_, row) => bytesAt(start + row)));
}

/** apache-arrow drops a byte order mark at the start of a text, so text is read as bytes. */
const AS_BYTES: ReadonlyMap<Type, DataType> = new Map<Type, DataType>([
  [Type.Utf8, new Binary()],
  [Type.LargeUtf8, new LargeBinary()],
  [Type.Utf8View, new BinaryView()],
]);

/** In text, bytes that are not UTF-8 become replacement characters. */
function bytesReader(data: Data): (row: number) => Uint8Array {
  const type = AS_BYTES.get(data.typeId);
  const vector = new Vector([type === undefined ? data : data.clone(type)]);
  return (row) => {
    const bytes: Uint8Array = vector.get(row) ?? new Uint8Array(0);
    return type === undefined || isUtf8(bytes) ? bytes : Buffer.from(Buffer.from(bytes).toString());
  };
}

function joined(values: readonly Uint8Array[]): Spans {
  const offsets = new Float64Array(values.length + 1);
  for (const [i, { length }] of values.entries()) offsets[i + 1] = offsets[i]! + length;
  return { bytes: Buffer.concat(values), starts: offsets, ends: offsets.subarray(1) };
}

function writeSpans(vector: EngineVector, { bytes, starts, ends }: Spans, length: number): void {
  const words = new Uint32Array(length * ENTRY_WORDS);
  const target = new Uint8Array(words.buffer);
  let address: number | undefined;
  for (let row = 0; row < length; row++) {
    const start = starts[row]!;
    const size = ends[row]! - start;
    words[row * ENTRY_WORDS] = size;
    const entry = row * ENTRY_BYTES + 4;
    const inline = size <= INLINE_BYTES ? size : 4;
    for (let i = 0; i < inline; i++) target[entry + i] = bytes[start + i]!;
    if (size <= INLINE_BYTES) continue;
    address ??= copyToVector(vector, bytes);
    setAddress(words, row, address + start);
  }
  duckdb.copy_data_to_vector(vector, 0, words.buffer, 0, words.byteLength);
}

/** Copies the bytes into memory that lives as long as the vector, and returns their address. */
function copyToVector(vector: EngineVector, bytes: Uint8Array): number {
  duckdb.vector_assign_string_element_len(vector, 0, bytes);
  const { buffer, byteOffset } = duckdb.vector_get_data(vector, ENTRY_BYTES);
  const entry = new Uint32Array(buffer, byteOffset, ENTRY_WORDS);
  if (entry[0] !== bytes.length) throw new Error("The engine has not taken text");
  return addressAt(entry, 0);
}
