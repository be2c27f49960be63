/**
 * Encodes the batches of a value as bytes: an Arrow IPC stream, and a trailer of 16 bytes with its length and
 * checksum.
 *
 * An Arrow stream that is truncated after a message still reads as a shorter one, and apache-arrow does not
 * check the numbers in corrupt metadata. So the trailer is checked before anything is parsed. Other readers
 * of Arrow streams stop at the end marker of the stream and ignore the trailer.
 *
 *     stream | "KHSTREAM" | length of the stream, its low 32 bits | xxHash32 of the stream
 *     (little-endian)
 */

import type { RecordBatch, Schema } from "apache-arrow";
import { checkBatch } from "../arrow/checks/check-batch.ts";
import { concatWidening } from "../arrow/concat.ts";
import { haveSameIndexTypes } from "../arrow/dictionaries/index-types.ts";
import { schemaText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import { xxHash32 } from "./checksum.ts";
import { readFlatStream, rememberStream, writeFlatStream } from "./flat-stream.ts";
import { batchesForIpc } from "./ipc-input.ts";
import { PREFIX_BYTES, writePrefix } from "./message-prefix.ts";
import { readBatchesOf } from "./read-stream.ts";
import { joinParts, streamParts } from "./stream-writer.ts";
import { ROWS_MAX, verifyStream } from "./verify-stream.ts";

const MAGIC = new TextEncoder().encode("KHSTREAM");
const TRAILER_BYTES = 16;

/**
 * Encodes the batches of one value. Batches without rows are left out unless all are empty.
 *
 * @param batches at least one; their schemas fit the first one's (see `assertSchemaFits`), which is the one
 *   stored
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if Arrow IPC cannot hold them; `cause` is the error of
 *   apache-arrow
 * @internal
 */
export function encodeBatches(batches: readonly RecordBatch[]): Uint8Array {
  return sealInPlace(encodeStream(batches, (bytes) => new Uint8Array(bytes + TRAILER_BYTES)));
}

/**
 * Like `encodeBatches` without the trailer, for `decodeStream`.
 *
 * @param allocate returns a zeroed array of at least that size, which spans its own buffer
 */
export function encodeStream(
  batches: readonly RecordBatch[],
  allocate: (bytes: number) => Uint8Array,
): Uint8Array {
  return writeFlatStream(batches, allocate) ?? joinParts(partsOfAnyStream(batches), allocate);
}

function partsOfAnyStream(batches: readonly RecordBatch[]): Uint8Array[] {
  try {
    // A stream has one schema, which would cut off the wider indices of a later batch (AV-24).
    const isUniform = batches.every(({ schema }) => haveSameIndexTypes(batches[0]!.schema, schema));
    return streamParts(batchesForIpc(isUniform ? batches : [concatWidening(batches)]));
  } catch (cause) {
    throw new KhonsuError(
      "KHONSU_UNSUPPORTED_TYPE",
      `Cannot encode a batch of ${batches[0] && schemaText(batches[0].schema)}`,
      {
        cause,
      },
    );
  }
}

/**
 * Decodes the result of `encodeBatches`. The batches are views of `bytes`, which must not change afterwards.
 *
 * @returns at least one batch, all of one schema
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if the bytes are corrupt, truncated or in another format
 * @internal
 */
export function decodeBatches(bytes: Uint8Array): RecordBatch[] {
  const stream = unseal(bytes);
  try {
    const flat = readFlatStream(stream);
    if (flat !== undefined) {
      for (const batch of flat) checkBatch(batch);
      return flat;
    }
    // The checksum detects accidental corruption, but a forged stream can have a valid checksum.
    verifyStream(stream, ROWS_MAX);
    const batches = readBatchesOf(stream);
    if (batches.length === 0) throw new Error("there is no batch in the stream");
    for (const batch of batches) checkBatch(batch);
    rememberStream(stream, batches);
    return batches;
  } catch (cause) {
    throw corrupt("not an Arrow IPC stream", cause);
  }
}

/** The schema in the first message of a stream. @throws KhonsuError as `decodeBatches` */
export function decodeSchema(message: Uint8Array): Schema {
  const bytes = new Uint8Array(message.length + PREFIX_BYTES + TRAILER_BYTES);
  bytes.set(message);
  writePrefix(bytes, message.length);
  return decodeBatches(sealInPlace(bytes))[0]!.schema;
}

/**
 * The batches of an Arrow IPC stream. They may be views of its bytes.
 *
 * @param stream the caller has already verified its separately stored checksum
 * @internal
 */
export function decodeStream(stream: Uint8Array): RecordBatch[] {
  const flat = readFlatStream(stream);
  if (flat !== undefined) return flat;
  const batches = readBatchesOf(stream);
  if (batches.length > 0) rememberStream(stream, batches);
  return batches;
}

/** @param bytes the stream, and room for the trailer */
function sealInPlace(bytes: Uint8Array): Uint8Array {
  const length = bytes.length - TRAILER_BYTES;
  bytes.set(MAGIC, length);
  const trailer = new DataView(bytes.buffer, length + MAGIC.length);
  trailer.setUint32(0, length, true);
  trailer.setUint32(4, xxHash32(bytes.subarray(0, length)), true);
  return bytes;
}

function unseal(bytes: Uint8Array): Uint8Array {
  const length = bytes.length - TRAILER_BYTES;
  if (length < 0 || !MAGIC.every((byte, i) => bytes[length + i] === byte))
    throw corrupt(`its ${bytes.length} bytes have no trailer`);
  const trailer = new DataView(bytes.buffer, bytes.byteOffset + length + MAGIC.length);
  const stream = bytes.subarray(0, length);
  if (trailer.getUint32(0, true) !== length % 2 ** 32 || trailer.getUint32(4, true) !== xxHash32(stream))
    throw corrupt(`its ${length} bytes fail their checksum`);
  return stream;
}

function corrupt(why: string, cause?: unknown): KhonsuError {
  return new KhonsuError("KHONSU_STORAGE_CORRUPT", `Cannot decode a value: ${why}`, { cause });
}
