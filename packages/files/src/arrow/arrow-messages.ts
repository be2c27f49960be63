/**
 * Reads the messages of an Arrow stream or file one at a time, checks them, and decompresses their buffers.
 */
import {
  bodyBytesOf,
  openMessage,
  PREFIX_BYTES,
  prefixBytesAt,
  readFooter,
  type StreamMessage,
} from "@khonsu/core/values";
import type { ByteReader } from "../source/byte-reader.ts";
import type { PlainFile } from "../source/plain-file.ts";
import { decompressZstd } from "../source/zstd.ts";
import { decompressLz4 } from "./lz4-frame.ts";

const FILE_MAGIC_BYTES = 6;
/** A file ends with the length of its footer and the magic bytes. */
const FILE_END_BYTES = 4 + FILE_MAGIC_BYTES;
/** `@khonsu/core` writes this seal after the end marker. It shows that the value is complete. */
const SEAL_BYTES = 16;
const SEAL = "KHSTREAM";

/** Receives a notice about damage that is possible but cannot be confirmed. */
type Note = ((note: string) => void) | undefined;

/** @throws Error that describes the problem */
export async function* messagesOfStream(
  reader: ByteReader,
  onNote: Note,
): AsyncGenerator<StreamMessage, void, undefined> {
  for (let isFirst = true; ; isFirst = false) {
    const length = await metadataLength(reader);
    if (length === undefined) {
      if (isFirst) throw new Error("it has no schema");
      onNote?.("it has no end marker: if it was truncated, its last rows are missing");
      return;
    }
    if (length === 0) break;
    const metadata = await whole(reader, length);
    yield opened(metadata, await whole(reader, bodyBytesOf(metadata)), isFirst);
  }
  await checkEnd(reader);
}

/** The length of the next metadata; 0 for the end marker, undefined if there are no more bytes. */
async function metadataLength(reader: ByteReader): Promise<number | undefined> {
  const first = await reader.take(4);
  if (first.length === 0) return undefined;
  return uint32(prefixBytesAt(first) === PREFIX_BYTES ? await reader.take(4) : first);
}

function uint32(bytes: Uint8Array): number {
  if (bytes.length < 4) throw new Error("it is cut short");
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
}

async function whole(reader: ByteReader, length: number): Promise<Uint8Array> {
  const bytes = await reader.take(length);
  if (bytes.length < length) throw new Error("it is cut short");
  return bytes;
}

async function checkEnd(reader: ByteReader): Promise<void> {
  const end = await reader.take(SEAL_BYTES + 1);
  if (end.length === SEAL_BYTES && Buffer.from(end).toString("latin1", 0, SEAL.length) === SEAL) return;
  if (end.some((byte) => byte !== 0))
    throw new Error(
      "it has data after the end marker, such as another stream: put each stream in a separate file",
    );
}

/**
 * The messages at the offsets that the footer lists.
 * @throws Error that describes the problem
 */
export async function* messagesOfFile(
  file: PlainFile,
  onRead: (bytes: number) => void,
): AsyncGenerator<StreamMessage, void, undefined> {
  const end = file.size - FILE_END_BYTES;
  const ending = end < 0 ? undefined : await file.read(end, FILE_END_BYTES);
  const isWhole = ending !== undefined && Buffer.from(ending).toString("latin1", 4) === "ARROW1";
  const length = isWhole ? uint32(ending) : 0;
  if (length === 0 || length > end) throw new Error("it has no footer: it is cut short");
  const { schema, messages } = readFooter(await file.read(end - length, length));
  yield opened(schema, new Uint8Array(0), true);
  for (const at of messages) {
    const head = await file.read(at, PREFIX_BYTES);
    const prefixBytes = prefixBytesAt(head);
    const start = at + prefixBytes;
    const metadata = await file.read(start, uint32(head.subarray(prefixBytes - 4)));
    const body = await file.read(start + metadata.length, bodyBytesOf(metadata));
    onRead(start + metadata.length + body.length);
    yield opened(metadata, body, false);
  }
}

function opened(metadata: Uint8Array, body: Uint8Array, isFirst: boolean): StreamMessage {
  const message = openMessage(metadata, body, (codec, bytes, length) =>
    codec === "lz4" ? decompressLz4(bytes, length) : decompressZstd(bytes, length),
  );
  if (message.isSchema !== isFirst) throw new Error("it does not begin with a schema");
  return message;
}
