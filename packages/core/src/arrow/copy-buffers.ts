/**
 * Copies the kinds of buffers that occur in several layouts. These are fixed-width rows, offsets, which are
 * shifted to where their bytes or children now begin, and views, whose bytes move into one buffer.
 */

import { BinaryView, type Data, type DataType } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { isBitSet } from "./bitmap.ts";
import { asBytes } from "./build-data.ts";
import { hasLargeOffsets, VIEW_BYTES } from "./layout.ts";
import { countRows, pushRange, type RowRange, type SourceRows } from "./ranges.ts";
import { typeText } from "./type-text.ts";

/** The largest 32-bit offset. */
export const OFFSET_MAX = 2 ** 31 - 1;

/** Below this many bytes a loop is faster than making a view for `TypedArray.set`. */
const LOOP_BYTES_MAX = 32;

/** Clearing a large buffer takes as long as filling it. Node can skip that, and a browser cannot. */
const UNCLEARED_BYTES_MIN = 2 ** 13;

function newUnclearedBytes(length: number): Uint8Array {
  const { Buffer } = globalThis as { Buffer?: { allocUnsafeSlow?(length: number): unknown } };
  const bytes = length < UNCLEARED_BYTES_MIN ? undefined : Buffer?.allocUnsafeSlow?.(length);
  // In a sandbox, the buffer may belong to another realm.
  return bytes instanceof Uint8Array ? asBytes(bytes) : new Uint8Array(length);
}

/** A new buffer with rows of `width` bytes each, from the buffer that `bufferOf` returns for each source. */
export function copyBytes<S = Data>(
  { sources, ranges }: { readonly sources: readonly S[]; readonly ranges: readonly RowRange[] },
  bufferOf: (source: S) => ArrayBufferView | undefined,
  width: number,
): Uint8Array {
  const target = newUnclearedBytes(countRows(ranges) * width);
  const views = sources.map((source) => {
    const buffer = bufferOf(source);
    // A new view would move a small array out of V8's heap, which takes longer than copying it.
    return buffer instanceof Uint8Array ? buffer : buffer && asBytes(buffer);
  });
  let at = 0;
  for (const { source, start, length } of ranges) {
    const from = start * width;
    const bytes = length * width;
    const view = views[source]!;
    // The loop writes each byte even if the source is too short, so no old memory shows.
    if (bytes > LOOP_BYTES_MAX && from >= 0 && from + bytes <= view.length)
      target.set(view.subarray(from, from + bytes), at);
    else for (let i = 0; i < bytes; i++) target[at + i] = view[from + i]!;
    at += bytes;
  }
  return target;
}

/**
 * The offsets of the rows, starting at 0, and the ranges of bytes or child rows that they refer to.
 *
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if 32-bit offsets cannot address the result
 */
export function copyOffsets(
  type: DataType,
  rows: SourceRows,
): { offsets: Int32Array | BigInt64Array; children: RowRange[] } {
  const children: RowRange[] = [];
  let total = 0;
  for (const { source, start, length: count } of rows.ranges) {
    const offsets = rows.sources[source]!.valueOffsets as Int32Array | BigInt64Array;
    const begin = Number(offsets[start]);
    const size = Number(offsets[start + count]) - begin;
    if (begin < 0 || size < 0) {
      throw new KhonsuError(
        "KHONSU_INVALID_BATCH",
        `Cannot read ${typeText(type)}: its offsets decrease from ${begin} by ${-size}`,
      );
    }
    pushRange(children, source, begin, size);
    total += size;
  }
  if (hasLargeOffsets(type)) return { offsets: rebasedLargeOffsets(rows), children };
  assertAddressable(type, total);
  return { offsets: rebasedOffsets(rows), children };
}

/**
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if 32-bit offsets cannot address `total` bytes or child rows
 */
export function assertAddressable(type: DataType, total: number): void {
  if (total <= OFFSET_MAX) return;
  throw new KhonsuError(
    "KHONSU_UNSUPPORTED_TYPE",
    `Cannot hold ${total} bytes or items in one column of ${typeText(type)}: its 32-bit offsets address ${OFFSET_MAX}`,
  );
}

function rebasedOffsets({ sources, ranges, length }: SourceRows): Int32Array {
  const target = new Int32Array(length + 1);
  let at = 0;
  for (const { source, start, length: count } of ranges) {
    const offsets = sources[source]!.valueOffsets as Int32Array;
    const delta = target[at]! - offsets[start]!;
    if (count > LOOP_BYTES_MAX) target.set(offsets.subarray(start + 1, start + count + 1), at + 1);
    else for (let i = 1; i <= count; i++) target[at + i] = offsets[start + i]!;
    if (delta !== 0) addTo(target, at + 1, at + count + 1, delta);
    at += count;
  }
  return target;
}

function addTo(numbers: Int32Array, from: number, to: number, delta: number): void {
  let i = from;
  // V8 checks the array once in each pass.
  for (; i + 4 <= to; i += 4) {
    numbers[i]! += delta;
    numbers[i + 1]! += delta;
    numbers[i + 2]! += delta;
    numbers[i + 3]! += delta;
  }
  for (; i < to; i++) numbers[i]! += delta;
}

function rebasedLargeOffsets({ sources, ranges, length }: SourceRows): BigInt64Array {
  const target = new BigInt64Array(length + 1);
  let at = 0;
  for (const { source, start, length: count } of ranges) {
    const offsets = sources[source]!.valueOffsets as BigInt64Array;
    const delta = target[at]! - offsets[start]!;
    for (let i = 1; i <= count; i++) target[at + i] = offsets[start + i]! + delta;
    at += count;
  }
  return target;
}

/**
 * Copies the views of the rows, and the values that do not fit into their views into one new buffer, so that
 * the old buffers can be freed. The view of a null row may have any content, and becomes zero.
 */
export function copyViews(
  type: DataType,
  rows: SourceRows,
  bitmap: Uint8Array | undefined,
): { views: Uint8Array; bytes: Uint8Array } {
  const { sources, ranges, length } = rows;
  const views = copyBytes(rows, (source) => source.values, VIEW_BYTES);
  const header = new DataView(views.buffer);
  const bytes = new Uint8Array(clearNullsAndMeasure(type, views, header, length, bitmap));
  let used = 0;
  let row = 0;
  for (const { source, length: count } of ranges) {
    const end = row + count;
    for (; row < end; row++) {
      const at = row * VIEW_BYTES;
      const size = header.getInt32(at, true);
      if (size <= BinaryView.INLINE_CAPACITY) continue;
      const buffer =
        sources[source]!.variadicBuffers[header.getInt32(at + BinaryView.BUFFER_INDEX_OFFSET, true)];
      const from = header.getInt32(at + BinaryView.BUFFER_OFFSET_OFFSET, true);
      if (buffer === undefined || from < 0 || from + size > buffer.length) {
        throw new KhonsuError(
          "KHONSU_INVALID_BATCH",
          `Cannot read a view of ${typeText(type)}: it points outside its buffers`,
        );
      }
      bytes.set(buffer.subarray(from, from + size), used);
      header.setInt32(at + BinaryView.BUFFER_INDEX_OFFSET, 0, true);
      header.setInt32(at + BinaryView.BUFFER_OFFSET_OFFSET, used, true);
      used += size;
    }
  }
  return { views, bytes };
}

function clearNullsAndMeasure(
  type: DataType,
  views: Uint8Array,
  header: DataView,
  length: number,
  bitmap: Uint8Array | undefined,
): number {
  let total = 0;
  for (let row = 0; row < length; row++) {
    const at = row * VIEW_BYTES;
    if (bitmap !== undefined && !isBitSet(bitmap, row)) views.fill(0, at, at + VIEW_BYTES);
    const size = header.getInt32(at, true);
    if (size > BinaryView.INLINE_CAPACITY) total += size;
  }
  assertAddressable(type, total);
  return total;
}

/**
 * Returns the bytes at an 8-byte-aligned address, so that apache-arrow can create typed arrays over them.
 * Only unaligned bytes, such as part of a larger buffer, are copied. The result is not a `Buffer`:
 * apache-arrow relies on `slice` to copy, and `Buffer.slice` does not.
 */
export function alignedBytes(bytes: Uint8Array): Uint8Array {
  return bytes.byteOffset % 8 === 0 ? asBytes(bytes) : new Uint8Array(bytes);
}
