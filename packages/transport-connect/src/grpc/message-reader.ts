/**
 * Reads the messages of a gRPC stream as they arrive. Each has a byte that indicates whether it is
 * compressed, its length in four bytes, and its content. Nodes never compress. A message that arrives in one
 * chunk is handled as a view of it. One above the limit is rejected before its body arrives (WIRE-5).
 */
import { TransportError } from "../errors.ts";
import { malformed } from "../wire/malformed.ts";

export const PREFIX_BYTES = 5;

/** Writes the prefix of a message of `length` bytes to the beginning of `buffer`. */
export function writePrefix(buffer: Buffer, length: number): void {
  buffer[0] = 0;
  buffer.writeUInt32BE(length, 1);
}

/** `message` with its prefix. */
export function prefixed(message: Uint8Array): Buffer {
  const buffer = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  writePrefix(buffer, message.length);
  buffer.set(message, PREFIX_BYTES);
  return buffer;
}

export class MessageReader {
  readonly #bytesMax: number;
  readonly #onMessage: (message: Uint8Array) => void;
  /** The start of a message that has not arrived completely. */
  #parts: Uint8Array[] = [];
  #held = 0;
  /** The minimum size of the next message, including its prefix. */
  #needed = PREFIX_BYTES;
  #isStopped = false;

  /** @param bytesMax the maximum message size */
  constructor(bytesMax: number, onMessage: (message: Uint8Array) => void) {
    this.#bytesMax = bytesMax;
    this.#onMessage = onMessage;
  }

  /**
   * Takes a chunk of the stream, and handles the messages that it completes.
   *
   * @throws TransportError `KHONSU_FRAME_MALFORMED`, `KHONSU_FRAME_TOO_LARGE`
   */
  push(chunk: Uint8Array): void {
    if (this.#isStopped) return;
    this.#parts.push(chunk);
    this.#held += chunk.length;
    if (this.#held < this.#needed) return;
    const whole = this.#parts.length === 1 ? chunk : Buffer.concat(this.#parts, this.#held);
    // Views and copies of a `Buffer` go through its constructor, which is slow.
    const bytes = new Uint8Array(whole.buffer, whole.byteOffset, whole.length);
    const rest = bytes.subarray(this.#handOn(bytes));
    this.#parts = rest.length === 0 ? [] : [rest];
    this.#held = rest.length;
  }

  /** Handles no further message, not even from the current chunk. */
  stop(): void {
    this.#isStopped = true;
  }

  /** @returns the position of the first incomplete message */
  #handOn(bytes: Uint8Array): number {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let at = 0;
    this.#needed = PREFIX_BYTES;
    while (!this.#isStopped && bytes.length - at >= PREFIX_BYTES) {
      const end = at + this.#lengthAt(view, at);
      if (end > bytes.length) {
        this.#needed = end - at;
        break;
      }
      this.#onMessage(bytes.subarray(at + PREFIX_BYTES, end));
      at = end;
    }
    return at;
  }

  /** The length of the message at `at`, including its prefix. */
  #lengthAt(view: DataView, at: number): number {
    if (view.getUint8(at) !== 0) throw malformed("a message is compressed, which was not offered");
    const length = view.getUint32(at + 1);
    if (length <= this.#bytesMax) return PREFIX_BYTES + length;
    throw new TransportError(
      "KHONSU_FRAME_TOO_LARGE",
      `A message of ${length} bytes is above the limit of ${this.#bytesMax}`,
    );
  }
}
