/**
 * Prepares slices for a caller who may pass them to the IPC writer of apache-arrow. For each slice, that
 * writes the bitmaps of the whole column. It also corrupts slices of views and of some dense unions.
 * `batchForIpc` avoids that by a whole copy, which is too much for a read.
 */
import { BinaryView, type Data, DataType } from "apache-arrow";
import { copyBits, isNullAt, newBitmap } from "./bitmap.ts";
import { build } from "./build-data.ts";
import { copyColumns } from "./gather.ts";
import { bufferLayoutOf, VIEW_BYTES } from "./layout.ts";
import { memoize } from "./memoize.ts";

/** A bitmap may be this much longer than its rows need. */
const SPARE_BYTES_MAX = 512;

/** For a column without dictionaries. Most stay as they are. */
export function standalone(column: Data): Data {
  return isAffected(column) ? copyOf(column) : column;
}

/** It copies only the bitmaps and views, if that suffices. */
const copyOf = memoize((column: Data): Data => {
  const { type, offset, length, nullCount, children, valueOffsets: offsets } = column;
  const layout = bufferLayoutOf(type);
  if (DataType.isUnion(type) || (layout === "list" && children.some(suffersFromSlicing)))
    return copyColumns(type, [column]);
  const trimmed = (bits: Uint8Array) => {
    const copy = newBitmap(length);
    copyBits(bits, offset, copy, 0, length);
    return copy;
  };
  const bitmap = nullCount > 0 ? trimmed(column.nullBitmap) : undefined;
  if (column.variadicBuffers.length > 0) return withTrimmedBuffers(column, bitmap);
  const values = layout === "bits" ? trimmed(column.values) : column.values;
  return build(type, length, nullCount, { values, bitmap, offsets }, { children: children.map(standalone) });
});

/** A column of views with only the parts of its buffers that they point to. It copies scattered values. */
function withTrimmedBuffers(column: Data, bitmap: Uint8Array | undefined): Data {
  const { type, length, nullCount, variadicBuffers } = column;
  const values = new Uint8Array(column.values.subarray(0, length * VIEW_BYTES));
  const words = new Int32Array(values.buffer);
  const parts: { buffer: number; start: number; end: number }[] = [];
  for (let row = 0, at = 0; row < length; row++, at += 4) {
    if (isNullAt(column, row)) words.fill(0, at, at + 4);
    const [size, buffer, start] = [words[at]!, words[at + 2]!, words[at + 3]!];
    if (size <= BinaryView.INLINE_CAPACITY) continue;
    const last = parts.at(-1);
    if (last === undefined || buffer > last.buffer) parts.push({ buffer, start, end: start + size });
    else if (buffer === last.buffer && start >= last.end) last.end = start + size;
    else return copyColumns(type, [column]);
    words[at + 2] = parts.length - 1;
    words[at + 3] = start - parts.at(-1)!.start;
  }
  const viewed = parts.map(({ buffer, start, end }) => variadicBuffers[buffer]!.subarray(start, end));
  return build(type, length, nullCount, { values, bitmap }, { viewed });
}

function suffersFromSlicing({ type, nullCount, children }: Data): boolean {
  const layout = bufferLayoutOf(type);
  return (
    layout === "view" ||
    layout === "bits" ||
    DataType.isUnion(type) ||
    nullCount > 0 ||
    children.some(suffersFromSlicing)
  );
}

function isAffected(column: Data): boolean {
  const { type, length, offset, children, values } = column;
  const layout = bufferLayoutOf(type);
  if (length === 0 || layout === "null") return false;
  if ((layout === "fixed" || layout === "bytes") && column.nullCount === 0) return false;
  // The writer slices the items of a list itself.
  const hasSlicedItems =
    layout === "list" && column.valueOffsets[length]! - column.valueOffsets[0]! < children[0]!.length;
  if (children.some(isAffected) || (hasSlicedItems && children.some(suffersFromSlicing))) return true;
  if (DataType.isUnion(type)) return offset > 0;
  if (layout === "view" && values.buffer.byteLength > length * VIEW_BYTES) return true;
  const bytesMax = length / 8 + SPARE_BYTES_MAX;
  return (
    (DataType.isBool(type) && values.length > bytesMax) ||
    (column.nullCount > 0 && column.nullBitmap.length > bytesMax)
  );
}
