/**
 * The framing of a checkpoint: frames of bounded size, each with a checksum over its number and its payload.
 * Bytes that are missing, changed, repeated or out of order are detected before their content is used.
 *
 *     length of payload | xxHash32 of payload, seeded with the frame number | payload   (little-endian)
 */
import { xxHash32 } from "@khonsu/core/values";
import { ClusterError } from "../errors.ts";
import { ByteQueue } from "./byte-queue.ts";

const HEADER_BYTES = 8;

export function corrupt(what: string, cause?: unknown): ClusterError {
  return new ClusterError("KHONSU_CHECKPOINT_CORRUPT", `Cannot read the checkpoint: ${what}`, { cause });
}

/**
 * The concatenation of `pieces` in frames of up to `bytesMax` bytes, including their headers.
 *
 * @throws RangeError if `bytesMax` is not an integer of 64 or more
 */
export function* toFrames(pieces: Iterable<Uint8Array>, bytesMax: number): Generator<Uint8Array, undefined> {
  if (!Number.isSafeInteger(bytesMax) || bytesMax < 64) {
    throw new RangeError(`A frame must have room for 64 bytes or more, but bytesMax is ${bytesMax}`);
  }
  let frame = new Uint8Array(bytesMax);
  let used = HEADER_BYTES;
  let index = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; ) {
      const part = piece.subarray(at, at + bytesMax - used);
      frame.set(part, used);
      used += part.length;
      at += part.length;
      if (used < bytesMax) continue;
      yield seal(frame, index++);
      frame = new Uint8Array(bytesMax);
      used = HEADER_BYTES;
    }
  }
  if (used > HEADER_BYTES) yield seal(frame.subarray(0, used), index);
}

function seal(frame: Uint8Array, index: number): Uint8Array {
  const payload = frame.subarray(HEADER_BYTES);
  const view = new DataView(frame.buffer, frame.byteOffset);
  view.setUint32(0, payload.length, true);
  view.setUint32(4, xxHash32(payload, index), true);
  return frame;
}

/** Reassembles the stream from its frames, whose bytes arrive incrementally and are split anywhere. */
export class FrameReader {
  /** The bytes of the next frame received so far. */
  readonly #incoming = new ByteQueue();
  /** The payloads of complete frames that have not been consumed yet. */
  readonly #stream = new ByteQueue();
  /** The length and the checksum of the next frame, once its header has arrived. */
  #header: DataView | undefined;
  #index = 0;

  /** @param bytes the next bytes. They must not change afterwards, since `take` may return a view of them. */
  push(bytes: Uint8Array): void {
    this.#incoming.push(bytes);
    while (this.#nextFrame());
  }

  /** The next `length` bytes of the stream; undefined if they have not arrived yet. */
  take(length: number): Uint8Array | undefined {
    return this.#stream.take(length);
  }

  /** Whether all received bytes were consumed. */
  get isEmpty(): boolean {
    return this.#stream.length + this.#incoming.length === 0 && this.#header === undefined;
  }

  /** Moves the payload of the next frame to the stream. @returns false if the frame is incomplete */
  #nextFrame(): boolean {
    if (this.#header === undefined) {
      const header = this.#incoming.take(HEADER_BYTES);
      if (header === undefined) return false;
      this.#header = new DataView(header.buffer, header.byteOffset);
    }
    const payload = this.#incoming.take(this.#header.getUint32(0, true));
    if (payload === undefined) return false;
    if (payload.length === 0 || xxHash32(payload, this.#index) !== this.#header.getUint32(4, true)) {
      throw corrupt(`frame ${this.#index} fails its checksum`);
    }
    this.#header = undefined;
    this.#index++;
    this.#stream.push(payload);
    return true;
  }
}
