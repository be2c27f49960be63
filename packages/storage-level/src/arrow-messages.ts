/**
 * Encodes batches as Arrow IPC messages for segments. A schema without dictionaries is stored once in the
 * database, and each of its batches is one message. That takes half the space and time of a whole stream for
 * each batch. Batches with dictionaries are whole streams, which contain their dictionaries. apache-arrow
 * numbers dictionaries differently in each process, so their schemas could not be shared anyway.
 */

import {
  DataType,
  type Field,
  type RecordBatch,
  RecordBatchReader,
  type Schema,
} from "@khonsu/core/apache-arrow";
import { batchForIpc, readFlatBatches } from "@khonsu/core/internal";
import { type EncodedBatch, encodeFlatBatch, nameFields, StreamWriter } from "@khonsu/core/values";
import { Buffer } from "./buffer.ts";

/** Collects the messages of apache-arrow's writer. */
class MessageWriter extends StreamWriter {
  #pieces: Uint8Array[] = [];

  protected override _write(chunk: ArrayBufferView): this {
    if (chunk.byteLength > 0) this.#pieces.push(bytesOf(chunk));
    return this;
  }

  schema(schema: Schema): this {
    return this._writeSchema(schema);
  }

  /** The dictionaries of the batch that have not been written before, and the batch. */
  batch(batch: RecordBatch): this {
    return this._writeRecordBatch(batch);
  }

  end(schema: Schema): this {
    return this._writeFooter(schema);
  }

  take(): Uint8Array[] {
    const pieces = this.#pieces;
    this.#pieces = [];
    return pieces;
  }
}

/** Whether a column of `schema`, at any depth, is dictionary-encoded. */
export function hasDictionary(schema: Schema): boolean {
  return schema.fields.some(isDictionaryField);
}

function isDictionaryField(field: Field): boolean {
  const type: DataType = field.type;
  return DataType.isDictionary(type) || (type.children ?? []).some(isDictionaryField);
}

/** The schema message. Equal bytes mean equal schemas, with names, nullability and metadata. */
export function encodeSchema(schema: Schema): Uint8Array {
  return Buffer.concat(new MessageWriter().schema(schema).take());
}

export function decodeSchema(message: Uint8Array): Schema {
  const { schema } = RecordBatchReader.from([message]).open();
  nameFields(schema);
  return schema;
}

export interface Encoded extends EncodedBatch {
  /** Whether apache-arrow's writer made it, which omits data that it does not recognise without an error. */
  readonly needsReadBack?: boolean;
}

/** The record batch message of a batch whose schema has no dictionary. */
export function encodeBatch(batch: RecordBatch): Encoded {
  return encodeFlatBatch(batch) ?? measured(new MessageWriter().batch(batchForIpc(batch)).take());
}

/** A whole stream with this one batch, prefixed with its length in eight bytes. */
export function encodeStream(batch: RecordBatch): Encoded {
  const ready = batchForIpc(batch);
  const stream = new MessageWriter().schema(ready.schema).batch(ready).end(ready.schema).take();
  const length = new Uint8Array(8);
  new DataView(length.buffer).setBigUint64(0, BigInt(measured(stream).bytes), true);
  return measured([length, ...stream]);
}

/**
 * The batches of `count` record batch messages under `schema`, which is a schema message. Views of `content`.
 */
export function decodeBatches(schema: Uint8Array, content: Uint8Array, count: number): RecordBatch[] {
  return exactly(count, readFlatBatches(schemaOf(schema), content) ?? read([schema, content]));
}

const decodedSchemas = new WeakMap<Uint8Array, Schema>();

/** Like `decodeSchema`, once for each message. Opening a reader costs more than a small batch. */
export function schemaOf(message: Uint8Array): Schema {
  return decodedSchemas.getOrInsertComputed(message, decodeSchema);
}

/** The batches of `count` length-prefixed streams. Views of `content`. */
export function decodeStreams(content: Uint8Array, count: number): RecordBatch[] {
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength);
  const batches: RecordBatch[] = [];
  for (let at = 0; at < content.byteLength;) {
    const length = Number(view.getBigUint64(at, true));
    const stream = content.subarray(at + 8, at + 8 + length);
    if (stream.byteLength !== length) throw new RangeError(`a stream of ${length} bytes is cut short`);
    batches.push(...exactly(1, read([stream])));
    at += 8 + length;
  }
  return exactly(count, batches);
}

function read(pieces: readonly Uint8Array[]): RecordBatch[] {
  const reader = RecordBatchReader.from(pieces).open();
  nameFields(reader.schema);
  return [...reader];
}

function bytesOf(view: ArrayBufferView): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
}

function measured(pieces: readonly Uint8Array[]): Encoded {
  return { pieces, bytes: pieces.reduce((sum, piece) => sum + piece.byteLength, 0), needsReadBack: true };
}

function exactly(count: number, batches: RecordBatch[]): RecordBatch[] {
  if (batches.length !== count) throw new RangeError(`${batches.length} batches where ${count} were written`);
  return batches;
}
