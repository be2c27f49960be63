/**
 * Computes the parts of the IPC message of a flat batch: the numbers of its metadata, and the buffers of its
 * body in order. For a batch of a few rows apache-arrow's writer takes ten times as long. That writer is
 * still used for columns that are slices of longer ones and would have to be moved: bits that are not
 * byte-aligned, and 64-bit offsets that do not begin at 0.
 */
import type { Data, RecordBatch } from "apache-arrow";
import { asBytes } from "../arrow/build-data.ts";
import { type FlatLayout, type FlatSchema, flatSchemaOf } from "./flat-schema.ts";

export interface FlatBatch {
  /** The numbers for `BatchMetadata.write`. */
  readonly numbers: readonly number[];
  /** In the message each buffer is padded to a multiple of 8 bytes. */
  readonly buffers: readonly ArrayBufferView[];
  /** The size of all buffers with their padding. */
  readonly bytes: number;
}

const EMPTY = new Uint8Array(0);

/** The padded size of `length` bytes in a message. */
export function padded(length: number): number {
  return Math.ceil(length / 8) * 8;
}

/** @returns undefined if apache-arrow has to write the batch */
export function flatBatch(batch: RecordBatch, { layouts, metadata }: FlatSchema): FlatBatch | undefined {
  const rows = batch.numRows;
  const columns = batch.data.children;
  if (rows === 0 || columns.length !== layouts.length || batch.metadata.size > 0) return undefined;
  const buffers: ArrayBufferView[] = [];
  const numbers = new Array<number>(metadata.count).fill(0);
  for (let i = 0; i < layouts.length; i++) {
    const column = columns[i]!;
    if (column.length !== rows || !pushBuffers(column, layouts[i]!, rows, buffers)) return undefined;
    numbers[2 + 2 * i] = rows;
    numbers[3 + 2 * i] = column.nullCount;
  }
  const bytes = setOffsets(numbers, 2 + 2 * layouts.length, buffers);
  if (bytes === 0) return undefined;
  numbers[0] = rows;
  numbers[1] = bytes;
  return { numbers, buffers, bytes };
}

/** Writes the batch's message at `at`, where the target must be zeroed. @returns the end position */
export function writeFlatBatch(
  { metadata }: FlatSchema,
  { numbers, buffers }: FlatBatch,
  target: Uint8Array,
  view: DataView,
  at: number,
): number {
  metadata.write(target, view, at, numbers);
  let end = at + metadata.bytes;
  for (const buffer of buffers) {
    if (buffer.byteLength === 0) continue;
    copyInto(target, end, buffer);
    end += padded(buffer.byteLength);
  }
  return end;
}

/** @param at a multiple of 8 in a buffer of its own */
function copyInto(target: Uint8Array, at: number, source: ArrayBufferView): void {
  if (source instanceof Uint8Array) {
    target.set(source, at);
    return;
  }
  // A byte view of a small source array would make V8 allocate an `ArrayBuffer` for it, which costs more than
  // the copy.
  const { constructor: View, length } = source as Elements;
  const view = new View(target.buffer, target.byteOffset + at, length);
  view.set(source as Elements);
}

interface Elements extends ArrayBufferView {
  readonly length: number;
  readonly constructor: new (buffer: ArrayBufferLike, at: number, length: number) => Elements;
  set(source: Elements): void;
  subarray(from: number, to: number): Elements;
}

/** The first `length` elements; the array itself if it has no more. */
function first(array: Elements, length: number): Elements {
  return array.length === length ? array : array.subarray(0, length);
}

/** Sets the offset and length of each buffer. @returns the body length in bytes */
function setOffsets(numbers: number[], from: number, buffers: readonly ArrayBufferView[]): number {
  let bytes = 0;
  for (let i = 0; i < buffers.length; i++) {
    const length = padded(buffers[i]!.byteLength);
    numbers[from + 2 * i] = bytes;
    numbers[from + 2 * i + 1] = length;
    bytes += length;
  }
  return bytes;
}

/** Adds the column's `bufferCount` buffers to `buffers`. Returns false if apache-arrow has to write it. */
function pushBuffers(column: Data, layout: FlatLayout, rows: number, buffers: ArrayBufferView[]): boolean {
  const bitmap = validityOf(column, rows);
  if (bitmap === undefined) return false;
  buffers.push(bitmap);
  const values: Elements = column.values;
  switch (layout) {
    case "fixed":
      buffers.push(first(values, rows * column.stride));
      return true;
    case "bits":
      if (column.offset !== 0) return false;
      buffers.push(first(values, Math.ceil(rows / 8)));
      return true;
    default: {
      const offsets: Int32Array | BigInt64Array = column.valueOffsets;
      const [start, end] = [Number(offsets[0]), Number(offsets[rows])];
      if (start === 0) buffers.push(first(column.valueOffsets, rows + 1), first(values, end));
      else if (column.offset === 0 || !(offsets instanceof Int32Array)) return false;
      else buffers.push(fromZero(offsets, rows), values.subarray(start, end));
      return true;
    }
  }
}

function fromZero(offsets: Int32Array, rows: number): Int32Array {
  const moved = new Int32Array(rows + 1);
  for (let row = 1; row <= rows; row++) moved[row] = offsets[row]! - offsets[0]!;
  return moved;
}

/** The validity bits: empty if all rows are valid, undefined if the bits would have to be moved. */
function validityOf(column: Data, rows: number): Uint8Array | undefined {
  if (column.nullCount === 0) return EMPTY;
  const bitmap: Uint8Array | undefined = column.nullBitmap;
  const bytes = Math.ceil(rows / 8);
  if (column.offset !== 0 || bitmap === undefined || bitmap.length < bytes) return undefined;
  return bitmap.subarray(0, bytes);
}

/** The bytes of a message in pieces, which may be views of the batch's buffers. @internal */
export interface EncodedBatch {
  readonly pieces: readonly Uint8Array[];
  readonly bytes: number;
}

const PADDING = new Uint8Array(8);
/** Up to this size one copied piece is cheaper than views of the buffers. */
const COPIED_BYTES_MAX = 4096;

/**
 * The message of `batch`, for storages that keep the schema elsewhere. Undefined if apache-arrow has to write
 * it.
 * @internal
 */
export function encodeFlatBatch(batch: RecordBatch): EncodedBatch | undefined {
  const flat = flatSchemaOf(batch.schema);
  const parts = flat && flatBatch(batch, flat);
  if (parts === undefined) return undefined;
  const { metadata } = flat!;
  const bytes = metadata.bytes + parts.bytes;
  if (bytes <= COPIED_BYTES_MAX) {
    const message = new Uint8Array(bytes);
    writeFlatBatch(flat!, parts, message, new DataView(message.buffer), 0);
    return { pieces: [message], bytes };
  }
  const head = new Uint8Array(metadata.bytes);
  metadata.write(head, new DataView(head.buffer), 0, parts.numbers);
  const pieces: Uint8Array[] = [head];
  for (const buffer of parts.buffers) {
    const padding = padded(buffer.byteLength) - buffer.byteLength;
    if (buffer.byteLength > 0) pieces.push(asBytes(buffer));
    if (padding > 0) pieces.push(PADDING.subarray(0, padding));
  }
  return { pieces, bytes };
}
