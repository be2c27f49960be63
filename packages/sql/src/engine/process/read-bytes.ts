/**
 * Copies text and bytes out of DuckDB vectors. A short value is stored in its entry, and a long one behind a
 * pointer. Long values are mostly adjacent in memory, so one native call copies many of them.
 */
import duckdb, { type Vector } from "@duckdb/node-bindings";
import { EngineFault } from "./fault.ts";
import { addressAt, ENTRY_BYTES, ENTRY_WORDS, INLINE_BYTES, setAddress } from "./text-entry.ts";

/** A gap smaller than a page lies in the pages of the two values around it, so reading it cannot fault. */
const GAP_MAX = 4096;

/** The offsets of an Arrow column have 32 bits. */
const BYTES_MAX = 2 ** 31 - 1;

/** Memory that one call copies. */
interface Range {
  start: number;
  end: number;
}

/** @param isNull rows whose entries are undefined */
export function readBytes(
  vector: Vector,
  length: number,
  isNull: (row: number) => boolean,
): { readonly valueOffsets: Int32Array; readonly data: Uint8Array } {
  const entries = duckdb.vector_get_data(vector, length * ENTRY_BYTES);
  const words = new Uint32Array(entries.buffer, entries.byteOffset, length * ENTRY_WORDS);
  const valueOffsets = new Int32Array(length + 1);
  const ranges: Range[] = [];
  const rangeOf = new Int32Array(length);
  for (let row = 0; row < length; row++) {
    const size = isNull(row) ? 0 : words[row * ENTRY_WORDS]!;
    const end = valueOffsets[row]! + size;
    if (end > BYTES_MAX)
      throw new EngineFault({ type: "Out of Memory", message: "The values of a result are too long" });
    valueOffsets[row + 1] = end;
    if (size > INLINE_BYTES) rangeOf[row] = findRange(ranges, addressAt(words, row), size);
  }
  const contents = copyRanges(ranges);
  const data = new Uint8Array(valueOffsets[length]!);
  for (let row = 0; row < length; row++) {
    const at = valueOffsets[row]!;
    const size = valueOffsets[row + 1]! - at;
    if (size <= INLINE_BYTES) {
      const entry = row * ENTRY_BYTES + 4;
      for (let i = 0; i < size; i++) data[at + i] = entries[entry + i]!;
      continue;
    }
    const range = rangeOf[row]!;
    const from = addressAt(words, row) - ranges[range]!.start;
    data.set(contents[range]!.subarray(from, from + size), at);
  }
  return { valueOffsets, data };
}

/** Puts a value into the last range if it is close to it, and else into a new one. */
function findRange(ranges: Range[], address: number, size: number): number {
  const last = ranges.at(-1);
  const end = address + size;
  const isClose = last !== undefined && address < last.end + GAP_MAX && end + GAP_MAX > last.start;
  if (!isClose || Math.max(end, last.end) - Math.min(address, last.start) > BYTES_MAX)
    return ranges.push({ start: address, end }) - 1;
  if (address < last.start) last.start = address;
  if (end > last.end) last.end = end;
  return ranges.length - 1;
}

/**
 * The package copies memory only as the value of a row, so each range becomes a row of a vector of bytes. A
 * call for each of the original values would take ten times as long.
 */
function copyRanges(ranges: readonly Range[]): Uint8Array[] {
  if (ranges.length === 0) return [];
  const words = new Uint32Array(ranges.length * ENTRY_WORDS);
  for (const [row, { start, end }] of ranges.entries()) {
    words[row * ENTRY_WORDS] = end - start;
    setAddress(words, row, start);
  }
  const vector = duckdb.create_vector(duckdb.create_logical_type(duckdb.Type.BLOB), ranges.length);
  duckdb.copy_data_to_vector(vector, 0, words.buffer, 0, words.byteLength);
  return ranges.map((_, row) => duckdb.vector_get_string_data(vector, row)!);
}
