/**
 * Reads Arrow IPC message by message, for files that are larger than memory. Each message is checked before
 * apache-arrow reads it. Compressed buffers are decompressed here, because apache-arrow does not check their
 * length. Source: Message.fbs and File.fbs of the Arrow format.
 */

import { padded } from "./flat-batch.ts";
import { FlatBuffer, FlatBufferError, type FlatTable } from "./flatbuffer.ts";
import {
  blocksOf,
  DICTIONARY_BATCH,
  type Message,
  ROWS_MAX,
  SCHEMA,
  VERSION_5,
  verifyMessage,
  verifyVersion,
} from "./verify-stream.ts";

/** @internal */
export interface StreamMessage {
  readonly metadata: Uint8Array;
  readonly body: Uint8Array;
}

/** @returns the `length` bytes that `bytes` were compressed from */
export type Decompress = (codec: "lz4" | "zstd", bytes: Uint8Array, length: number) => Uint8Array;

/** The positions of a file's messages. @internal */
export interface FileFooter {
  /** The metadata of a schema message. */
  readonly schema: Uint8Array;
  /** The start of each message: dictionary batches first, then record batches. */
  readonly messages: readonly number[];
}

const CODECS = ["lz4", "zstd"] as const;
/** A compressed buffer is prefixed with its length. This value marks the buffer as uncompressed. */
const NOT_COMPRESSED = -1n;
const LENGTH_BYTES = 8;
const BODY_BYTES_MAX = 2 ** 31 - 1;

/** The length of the body that follows the metadata. @throws FlatBufferError @internal */
export function bodyBytesOf(metadata: Uint8Array): number {
  const buffer = new FlatBuffer(metadata);
  return buffer.int64(buffer.root(), 3);
}

/**
 * The message with its buffers decompressed.
 *
 * @throws FlatBufferError that describes the problem; any error of `decompress`
 * @internal
 */
export function openMessage(
  metadata: Uint8Array,
  body: Uint8Array,
  decompress: Decompress,
): StreamMessage & { readonly isSchema: boolean } {
  const message = messageOf(metadata, body);
  const batch = batchOf(message);
  const codec = batch && message.buffer.child(batch, 3);
  const opened =
    codec === undefined
      ? { metadata, body }
      : decompressed(metadata, body, batch!, (bytes, length) => {
          const name = CODECS[message.buffer.uint8(codec, 0)];
          if (name === undefined) throw new FlatBufferError("its buffers use an unknown compression method");
          return decompress(name, bytes, length);
        });
  const type = verifyMessage(messageOf(opened.metadata, opened.body), ROWS_MAX);
  return { ...opened, isSchema: type === SCHEMA };
}

function messageOf(metadata: Uint8Array, body: Uint8Array): Message {
  const buffer = new FlatBuffer(metadata);
  return { buffer, table: buffer.root(), body: body.length, end: 0 };
}

/** The rows or the dictionary that the message holds; undefined for a schema. */
function batchOf({ buffer, table }: Message): FlatTable | undefined {
  const type = buffer.uint8(table, 1);
  const header = type === SCHEMA ? undefined : buffer.child(table, 2);
  return header !== undefined && type === DICTIONARY_BATCH ? buffer.child(header, 1) : header;
}

/**
 * Buffers keep their order and begin at multiples of 8 bytes; the metadata is updated with their new offsets.
 */
function decompressed(
  metadata: Uint8Array,
  body: Uint8Array,
  batch: FlatTable,
  decompress: (bytes: Uint8Array, length: number) => Uint8Array,
): StreamMessage {
  const buffer = new FlatBuffer(metadata);
  const regions = buffer.vector(batch, 2, 16);
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength);
  const buffers = Array.from({ length: regions?.length ?? 0 }, (_, i) => {
    const at = buffer.int64At(regions!.at + 16 * i);
    const length = buffer.int64At(regions!.at + 16 * i + 8);
    if (at + length > body.length) throw new FlatBufferError("a buffer is outside of the body");
    if (length === 0) return { bytes: body.subarray(0, 0), length: 0 };
    if (length < LENGTH_BYTES) throw new FlatBufferError("a compressed buffer has no length");
    const bytes = body.subarray(at + LENGTH_BYTES, at + length);
    const before = view.getBigInt64(at, true);
    return before === NOT_COMPRESSED
      ? { bytes, length: bytes.length }
      : { bytes, length: Number(before), isCompressed: true };
  });
  const total = buffers.reduce((sum, { length }) => sum + padded(length), 0);
  if (!(total <= BODY_BYTES_MAX) || buffers.some(({ length }) => length < 0))
    throw new FlatBufferError(`a batch decompresses to ${total} bytes, more than ${BODY_BYTES_MAX}`);
  const whole = new Uint8Array(total);
  const changed = metadata.slice();
  const fields = new DataView(changed.buffer);
  let end = 0;
  for (const [i, { bytes, length, isCompressed }] of buffers.entries()) {
    const content = isCompressed ? decompress(bytes, length) : bytes;
    if (content.length !== length)
      throw new FlatBufferError("a compressed buffer does not have its declared length");
    whole.set(content, end);
    fields.setBigInt64(regions!.at + 16 * i, BigInt(end), true);
    fields.setBigInt64(regions!.at + 16 * i + 8, BigInt(length), true);
    end += padded(length);
  }
  const bodyLength = buffer.offsetOfField(buffer.root(), 3, 8);
  if (bodyLength !== undefined) fields.setBigInt64(bodyLength, BigInt(total), true);
  // Clearing its vtable slot removes the codec. No other kind of table in a message shares this vtable.
  fields.setUint16(batch.vtable + 4 + 2 * 3, 0, true);
  return { metadata: changed, body: whole };
}

/** @throws FlatBufferError that describes the problem @internal */
export function readFooter(footer: Uint8Array): FileFooter {
  const buffer = new FlatBuffer(footer);
  const root = buffer.root();
  const schema = buffer.child(root, 1);
  if (schema === undefined) throw new FlatBufferError("the file has no schema");
  verifyVersion(buffer.uint16(root, 0));
  const messages = [...blocksOf(buffer, root, 2), ...blocksOf(buffer, root, 3)];
  return { schema: schemaMessage(footer, schema.at), messages };
}

/**
 * A message whose header is the schema at `at` of a footer, which is appended unchanged because its offsets
 * are relative.
 */
function schemaMessage(footer: Uint8Array, at: number): Uint8Array {
  const [fields, root, head] = [4, 16, 32];
  const message = new Uint8Array(head + footer.length);
  const view = new DataView(message.buffer);
  view.setUint32(0, root, true);
  // The sizes of the vtable and the table, and the offsets of the version, type and header fields.
  for (const [i, value] of [10, 12, 4, 6, 8].entries()) view.setUint16(fields + 2 * i, value, true);
  view.setInt32(root, root - fields, true);
  view.setUint16(root + 4, VERSION_5, true);
  view.setUint8(root + 6, SCHEMA);
  view.setUint32(root + 8, head + at - (root + 8), true);
  message.set(footer, head);
  return message;
}
