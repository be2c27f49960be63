/**
 * The framing of a backup. Bytes that are missing, changed, repeated or out of order are detected before
 * their content is used (BK-2, docs/internals/spec/backup-format.md).
 *
 *     "KHONSUBK" | format, 4 bytes | frames
 *
 * The format is little-endian, and `protobuf/frames.ts` has the frames.
 */
import { xxHash32 } from "@khonsu/core/values";
import { ClusterError } from "../errors.ts";
import { ByteQueue } from "../protobuf/byte-queue.ts";
import { FRAME_BYTES_MAX, FrameReader, HEADER_BYTES, seal } from "../protobuf/frames.ts";

const MAGIC = new TextEncoder().encode("KHONSUBK");
const FIRST_FORMAT = 1;
/** Adds table definitions, and values that span several entries. */
export const TABLES_FORMAT = 2;
/** Adds the reserved keys of partitions. Every backup is written in this format. */
export const PARTITIONS_FORMAT = 3;
/** The maximum value size. A frame has at most `frameBytes` of other entries, plus the fields around them. */
export const VALUE_BYTES_MAX = FRAME_BYTES_MAX - 2 ** 26;

export function corrupt(what: string, cause?: unknown): ClusterError {
  return new ClusterError("KHONSU_BACKUP_CORRUPT", `Cannot read the backup: ${what}`, { cause });
}

/** Combines the digest of all earlier frames with the checksum of the next. */
export function digestAfter(digest: number, checksum: number): number {
  const bytes = new Uint8Array(8);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, digest, true);
  view.setUint32(4, checksum, true);
  return xxHash32(bytes, 0) >>> 0;
}

/** The bytes before the first frame. */
export function preamble(): Uint8Array {
  const bytes = new Uint8Array(MAGIC.length + 4);
  bytes.set(MAGIC);
  new DataView(bytes.buffer).setUint32(MAGIC.length, PARTITIONS_FORMAT, true);
  return bytes;
}

/** Frame number `index` with `payload`. */
export function frameOf(payload: Uint8Array, index: number): Uint8Array {
  if (payload.length > FRAME_BYTES_MAX)
    throw new RangeError(`A frame of a backup has ${payload.length} bytes`);
  const frame = new Uint8Array(HEADER_BYTES + payload.length);
  frame.set(payload, HEADER_BYTES);
  return seal(frame, index);
}

export interface ReadFrame {
  readonly payload: Uint8Array;
  readonly checksum: number;
  /** The format of the backup. */
  readonly format: number;
}

/**
 * The frames of a backup, regardless of how its bytes are split into chunks.
 *
 * @throws ClusterError `KHONSU_BACKUP_CORRUPT`
 */
export async function* readFrames(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<ReadFrame, void, undefined> {
  const incoming = new ByteQueue();
  const reader = new FrameReader(incoming, corrupt);
  let format: number | undefined;
  for await (const chunk of source) {
    incoming.push(chunk);
    format ??= formatIn(incoming.take(MAGIC.length + 4));
    if (format === undefined) continue;
    // The payload is copied, so that decoded values do not depend on the chunks of the source.
    for (const { payload, checksum } of reader.frames())
      yield { payload: new Uint8Array(payload), checksum, format };
  }
  if (!reader.isEmpty) throw corrupt("it ends in the middle of a frame");
  if (format === undefined) throw corrupt("it is not a Khonsu backup");
}

/** @param start the preamble, once it has arrived */
function formatIn(start: Uint8Array | undefined): number | undefined {
  if (start === undefined) return undefined;
  if (!MAGIC.every((byte, at) => start[at] === byte)) throw corrupt("it is not a Khonsu backup");
  const format = new DataView(start.buffer, start.byteOffset).getUint32(MAGIC.length, true);
  if (format >= FIRST_FORMAT && format <= PARTITIONS_FORMAT) return format;
  throw corrupt(`its format is ${format}, and this version reads formats up to ${PARTITIONS_FORMAT}`);
}
