/**
 * Reads the messages of a gRPC stream as they arrive. Each has a byte that indicates whether it is
 * compressed, its length in four bytes, and its content. Nodes never compress. A message that arrives in one
 * chunk is handled as a view of it. One above the limit is rejected before its body arrives (WIRE-5).
 */
import { ByteQueue } from "@khonsu/cluster/wire";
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

/** The prefix of a message that consists of `parts`, followed by those that are not empty. */
export function prefixedParts(parts: readonly Uint8Array[]): Uint8Array[] {
  const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  writePrefix(prefix, length);
  return [prefix, ...parts.filter((part) => part.length > 0)];
}

export class MessageReader {
  readonly #bytesMax: number;
  readonly #onMessage: (message: Uint8Array) => void;
  readonly #received = new ByteQueue();
  /** The length of the message whose prefix has been read. */
  #length: number | undefined;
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
    // Views and copies of a `Buffer` go through its constructor, which is slow.
    this.#received.push(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    while (!this.#isStopped) {
      this.#length ??= this.#readPrefix();
      const message = this.#length === undefined ? undefined : this.#received.take(this.#length);
      if (message === undefined) return;
      this.#length = undefined;
      this.#onMessage(message);
    }
  }

  /** Handles no further message, not even from the current chunk. */
  stop(): void {
    this.#isStopped = true;
  }

  /** The length of the next message; undefined until its prefix has arrived. */
  #readPrefix(): number | undefined {
    const prefix = this.#received.take(PREFIX_BYTES);
    if (prefix === undefined) return undefined;
    if (prefix[0] !== 0) throw malformed("a message is compressed, which was not offered");
    const length = prefix[1]! * 2 ** 24 + ((prefix[2]! << 16) | (prefix[3]! << 8) | prefix[4]!);
    if (length <= this.#bytesMax) return length;
    throw new TransportError(
      "KHONSU_FRAME_TOO_LARGE",
      `A message of ${length} bytes is above the limit of ${this.#bytesMax}`,
    );
  }
}
