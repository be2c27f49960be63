/**
 * What remains of the undo records that no snapshot reads, once they are too many to keep for certification
 * (RW-19). It has a fixed size, and may report a change that did not happen, but misses none.
 */
import type { UndoRecord } from "./undo-record.ts";

/** With four bits for each of a million keys, these 2 MiB are wrong about one other key in 500. */
const FILTER_BITS = 2 ** 24;
const BITS_PER_KEY = 4;

export class UndoSummary {
  lastChange = 0;
  /** The last of its commits whose own reads had been overwritten; 0 if there is none. */
  lastWithOutConflict = 0;
  /** A Bloom filter. */
  readonly #deletedKeys = new Int32Array(FILTER_BITS / 32);

  /** @param record one that `RecordsByKey` has hashed */
  add({ rowKey, hash, after, stamp: { timestamp, earliestOut } }: UndoRecord): void {
    this.lastChange = Math.max(this.lastChange, timestamp);
    if (earliestOut !== 0) this.lastWithOutConflict = Math.max(this.lastWithOutConflict, timestamp);
    if (rowKey === null || after !== undefined) return;
    for (const bit of bitsOf(hash)) this.#deletedKeys[bit >>> 5]! |= 1 << (bit & 31);
  }

  mayHaveDeleted(hashOfKey: number): boolean {
    return bitsOf(hashOfKey).every((bit) => (this.#deletedKeys[bit >>> 5]! & (1 << (bit & 31))) !== 0);
  }
}

/** An integer is its own hash, so each bit mixes it again. */
function bitsOf(hashOfKey: number): number[] {
  const bits: number[] = [];
  for (let hash = hashOfKey; bits.length < BITS_PER_KEY;) {
    hash = Math.imul(hash + 1, 0x9e3779b1);
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
    hash ^= hash >>> 15;
    bits.push(hash & (FILTER_BITS - 1));
  }
  return bits;
}
