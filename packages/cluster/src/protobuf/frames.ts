/**
 * The frames of checkpoints and backups. Each has a checksum over its number and its payload, so bytes that
 * are missing, changed, repeated or out of order are detected before their content is used.
 *
 *     length of payload | xxHash32 of payload, seeded with the frame number | payload   (little-endian)
 */
import { xxHash32 } from "@khonsu/core/values";
import type { ByteQueue } from "./byte-queue.ts";

export const HEADER_BYTES = 8;
/** A greater length indicates corruption, and a reader must not wait for that many bytes. */
export const FRAME_BYTES_MAX: number = 2 ** 30;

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
    for (let at = 0; at < piece.length;) {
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

/** Writes the header of frame number `index`, whose payload follows the room for it. */
export function seal(frame: Uint8Array, index: number): Uint8Array {
  const payload = frame.subarray(HEADER_BYTES);
  const view = new DataView(frame.buffer, frame.byteOffset);
  view.setUint32(0, payload.length, true);
  view.setUint32(4, xxHash32(payload, index), true);
  return frame;
}

export function checksumOf(frame: Uint8Array): number {
  return new DataView(frame.buffer, frame.byteOffset).getUint32(4, true);
}

/** Finds the frames in bytes that arrive incrementally and are split anywhere. */
export class FrameReader {
  readonly #corrupt: (what: string) => Error;
  /** The bytes of the next frame received so far. */
  readonly #incoming: ByteQueue;
  /** The header of the next frame, once it has arrived. */
  #header: Uint8Array | undefined;
  #index = 0;

  /**
   * @param incoming gets the bytes. They must not change afterwards, since a payload may be a view of them.
   */
  constructor(incoming: ByteQueue, corrupt: (what: string) => Error) {
    this.#incoming = incoming;
    this.#corrupt = corrupt;
  }

  /** Whether all received bytes were consumed. */
  get isEmpty(): boolean {
    return this.#incoming.length === 0 && this.#header === undefined;
  }

  /** The frames that have become complete. */
  *frames(): Generator<{ readonly payload: Uint8Array; readonly checksum: number }, void> {
    for (;;) {
      this.#header ??= this.#incoming.take(HEADER_BYTES);
      if (this.#header === undefined) return;
      const length = new DataView(this.#header.buffer, this.#header.byteOffset).getUint32(0, true);
      if (length > FRAME_BYTES_MAX) throw this.#corrupt(`frame ${this.#index} claims ${length} bytes`);
      const payload = this.#incoming.take(length);
      if (payload === undefined) return;
      const checksum = checksumOf(this.#header);
      if (length === 0 || xxHash32(payload, this.#index) !== checksum)
        throw this.#corrupt(`the checksum of frame ${this.#index} does not match`);
      this.#header = undefined;
      this.#index++;
      yield { payload, checksum };
    }
  }
}
