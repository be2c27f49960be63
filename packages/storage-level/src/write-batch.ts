/** The operations of one atomic write to LevelDB, in their order. */
import type { NewPack } from "./images/pack.ts";

export type BatchOperation =
  | { readonly type: "put"; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: "del"; readonly key: Uint8Array };

/** The values of a load share blocks from this size of the batch on. */
const SHARED_FROM_BYTES = 2 ** 22;
/** glibc returns a block above 32 MiB to the system when it is freed. It keeps smaller ones for reuse. */
const BLOCK_BYTES = 2 ** 25 + 2 ** 16;

const NO_BYTES = new Uint8Array(0);

export class WriteBatch {
  readonly operations: BatchOperation[] = [];
  /** The packs whose files must be durable before the batch is written. */
  readonly newFiles: NewPack[] = [];
  /** The numbers of the packs whose files are removed once the batch is durable. */
  readonly removedFiles: number[] = [];
  /** The size of the values. */
  bytes = 0;
  readonly #sharesBlocks: boolean;
  #free = NO_BYTES;

  /** @param sharesBlocks only for a database that copies the bytes of each value, and keeps no value */
  constructor(sharesBlocks = false) {
    this.#sharesBlocks = sharesBlocks;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.operations.push({ type: "put", key, value });
    this.bytes += value.length;
  }

  delete(key: Uint8Array): void {
    this.operations.push({ type: "del", key });
  }

  /** Memory for a value. Undefined if it should have a buffer of its own. */
  allocate(size: number): Uint8Array | undefined {
    if (this.bytes + size < SHARED_FROM_BYTES || size > BLOCK_BYTES || !this.#sharesBlocks) return undefined;
    if (this.#free.length < size) this.#free = new Uint8Array(BLOCK_BYTES);
    const value = this.#free.subarray(0, size);
    this.#free = this.#free.subarray(8 * Math.ceil(size / 8));
    return value;
  }
}
