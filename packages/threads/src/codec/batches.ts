/**
 * Writes and reads Arrow data. Small batches are copied into the entry. Each large column goes into its own
 * shared buffer, which all replicas use without a copy, even when a later value has the same column (TH-11).
 */

import { type Data, type Field, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { batchOfColumns, encodeStream } from "@khonsu/core/replication";
import { emptyBatchOf } from "@khonsu/core/tables";
import { decodeStream } from "@khonsu/core/values";
import { Reader, Writer } from "./bytes.ts";

const SHARED_BYTES_MIN = 16_384;
/** An attachment has a number from 1. */
const INLINE = 0;

/** The buffers that columns of this thread were copied to. */
const copies = new WeakMap<Data, SharedArrayBuffer>();
/** The columns that were read from shared buffers. */
const views = new WeakMap<ArrayBufferLike, Data>();

export function writeBatch(writer: Writer, batch: RecordBatch): void {
  const isSplit = batch.data.byteLength >= SHARED_BYTES_MIN && batch.metadata.size === 0;
  writer.byte(isSplit ? 1 : 0);
  writeStream(writer, isSplit ? emptyBatchOf(batch.schema) : batch);
  if (!isSplit) return;
  for (const [i, field] of batch.schema.fields.entries()) writeColumn(writer, field, batch.data.children[i]!);
}

export function readBatch(reader: Reader): RecordBatch {
  const isSplit = reader.byte() === 1;
  const batch = decodeStream(readBytes(reader))[0]!;
  if (!isSplit) return batch;
  return batchOfColumns(
    batch.schema,
    batch.schema.fields.map(() => readColumn(reader)),
  );
}

export function writeBatches(writer: Writer, batches: readonly RecordBatch[]): void {
  writer.varint(batches.length);
  for (const batch of batches) writeBatch(writer, batch);
}

export function readBatches(reader: Reader): RecordBatch[] {
  return Array.from({ length: reader.varint() }, () => readBatch(reader));
}

/** @param columns undefined for a field that is left out */
export function writeColumns(
  writer: Writer,
  { fields }: Schema,
  columns: readonly (Data | undefined)[],
): void {
  for (const [i, column] of columns.entries()) {
    writer.byte(column === undefined ? 0 : 1);
    if (column !== undefined) writeColumn(writer, fields[i]!, column);
  }
}

export function readColumns(reader: Reader, { fields }: Schema): (Data | undefined)[] {
  return fields.map(() => (reader.byte() === 0 ? undefined : readColumn(reader)));
}

/** The same rows, with their large columns in shared memory. */
export function sharedBatch(batch: RecordBatch): RecordBatch {
  if (batch.data.byteLength < SHARED_BYTES_MIN) return batch;
  const writer = new Writer();
  writeBatch(writer, batch);
  return readBatch(new Reader(writer.payload));
}

function writeColumn(writer: Writer, field: Field, column: Data): void {
  const known = copies.get(column) ?? sharedBufferOf(column);
  if (known !== undefined) {
    writer.varint(writer.buffers.push(known));
    return;
  }
  const buffer = writeStream(writer, batchOfColumns(new Schema([field]), [column]));
  if (buffer !== undefined) copies.set(column, buffer);
}

function readColumn(reader: Reader): Data {
  const stream = readBytes(reader);
  const column = decodeStream(stream)[0]!.data.children[0]!;
  if (stream.buffer instanceof SharedArrayBuffer) views.set(stream.buffer, column);
  return column;
}

/** Returns the attachment, if the stream became one. */
function writeStream(writer: Writer, batch: RecordBatch): SharedArrayBuffer | undefined {
  const stream = encodeStream([batch], (size) => allocateBytes(writer, size));
  return writeBytes(writer, stream);
}

/** Memory for `writeBytes`. */
export function allocateBytes(writer: Writer, size: number): Uint8Array {
  return size < SHARED_BYTES_MIN ? new Uint8Array(size) : writer.allocate(size);
}

/** Returns the attachment, if the bytes became one. */
export function writeBytes(writer: Writer, bytes: Uint8Array): SharedArrayBuffer | undefined {
  if (bytes.buffer instanceof SharedArrayBuffer) {
    writer.varint(writer.buffers.push(bytes.buffer));
    return bytes.buffer;
  }
  writer.varint(INLINE);
  writer.blob(bytes);
  return undefined;
}

export function readBytes(reader: Reader): Uint8Array {
  const index = reader.varint();
  return index === INLINE ? reader.blob() : new Uint8Array(reader.buffers[index - 1]!);
}

/** The shared buffer that holds exactly this column. */
function sharedBufferOf(column: Data): SharedArrayBuffer | undefined {
  let leaf = column;
  while (leaf.children.length > 0) leaf = leaf.children[0]!;
  const buffer = (leaf.values as ArrayBufferView | undefined)?.buffer;
  const view = buffer && views.get(buffer);
  return view !== undefined && isSameColumn(view, column) ? (buffer as SharedArrayBuffer) : undefined;
}

function isSameColumn(a: Data, b: Data): boolean {
  const haveSameShape = a.length === b.length && a.offset === b.offset && a.type.typeId === b.type.typeId;
  const haveSameNulls = a.nullCount === b.nullCount && (a.nullCount === 0 || a.nullBitmap === b.nullBitmap);
  return (
    haveSameShape &&
    haveSameNulls &&
    a.values === b.values &&
    a.valueOffsets === b.valueOffsets &&
    a.typeIds === b.typeIds &&
    areSame(a.variadicBuffers, b.variadicBuffers, Object.is) &&
    areSame(a.children, b.children, isSameColumn) &&
    areSame(a.dictionary?.data ?? [], b.dictionary?.data ?? [], isSameColumn)
  );
}

function areSame<T>(a: readonly T[], b: readonly T[], isSame: (a: T, b: T) => boolean): boolean {
  return a.length === b.length && a.every((each, i) => isSame(each, b[i]!));
}
