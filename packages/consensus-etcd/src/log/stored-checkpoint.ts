/** A group's checkpoint in etcd, read one piece at a time. */
import { crc32 } from "node:zlib";
import { EtcdError } from "../errors.ts";
import type { Position } from "./applier.ts";
import { type CheckpointRecord, positionOf } from "./checkpoint-record.ts";

export class StoredCheckpoint {
  /** The log position that the checkpoint includes. */
  readonly position: Position;
  readonly applied: number;
  readonly size: number;
  readonly #record: CheckpointRecord;
  readonly #read: (piece: number) => Promise<Uint8Array | undefined>;
  readonly #remainder: Uint8Array[] = [];
  /** How many bytes were read. */
  received = 0;
  /** Whether a newer checkpoint has replaced this one while it was being read. */
  isReplaced = false;
  /** Why the checkpoint could not be read completely. */
  failure: EtcdError | undefined = undefined;

  /** @param read resolves with undefined if another checkpoint has replaced this one */
  constructor(record: CheckpointRecord, read: (piece: number) => Promise<Uint8Array | undefined>) {
    this.position = positionOf(record);
    this.applied = record.applied;
    this.size = record.bytes;
    this.#record = record;
    this.#read = read;
  }

  /** The pieces of the checkpoint. Iteration throws if it is corrupt or was replaced. */
  async *pieces(): AsyncGenerator<Uint8Array, void, undefined> {
    const { imageBytes, pieces } = this.#record;
    let checksum = 0;
    for (let number = 0; number < pieces; number++) {
      const piece = await this.#next(number);
      checksum = crc32(piece, checksum);
      // The first `imageBytes` are the application's data. The rest is kept for `remainder`.
      const left = Math.max(0, imageBytes - this.received);
      this.received += piece.length;
      if (left > 0) yield piece.subarray(0, left);
      if (left < piece.length) this.#remainder.push(piece.subarray(left));
    }
    const isWhole = this.received === this.size && checksum === this.#record.crc32;
    if (!isWhole) this.#fail(new EtcdError("KHONSU_LOG_DIVERGED", "A checkpoint in etcd is damaged"));
  }

  /** The bytes from `Applier.save`, available once all pieces have been read. */
  remainder(): Uint8Array {
    return Buffer.concat(this.#remainder);
  }

  async #next(number: number): Promise<Uint8Array> {
    try {
      const piece = await this.#read(number);
      if (piece !== undefined) return piece;
    } catch (error) {
      this.#fail(error as EtcdError);
    }
    this.isReplaced = true;
    throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "A newer checkpoint has replaced this one");
  }

  #fail(error: EtcdError): never {
    this.failure ??= error;
    throw error;
  }
}
