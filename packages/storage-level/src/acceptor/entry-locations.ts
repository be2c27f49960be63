/**
 * For each slot of a group's log, the write that has its last entry. The range of a write's slots would not
 * tell: while a replica catches up, each write has both old entries and new ones.
 */
import type { DurableRecord } from "@khonsu/paxos";

const BLOCK_SLOTS = 1024;

export class EntryLocations {
  /** The sequence numbers of the writes, or 0 for none, by the number of the block. */
  readonly #blocks = new Map<number, Float64Array>();

  add(sequence: number, records: readonly DurableRecord[]): void {
    for (const record of records) {
      if (!("entries" in record)) continue;
      const end = record.first + record.entries.length;
      for (let number = blockOf(record.first); number * BLOCK_SLOTS < end; number++) {
        const start = number * BLOCK_SLOTS;
        if (!this.#blocks.has(number)) this.#blocks.set(number, new Float64Array(BLOCK_SLOTS));
        this.#blocks.get(number)!.fill(sequence, Math.max(0, record.first - start), end - start);
      }
    }
  }

  /** The writes of the slots from `first` to `last`, up to the first slot without one, in stream order. */
  writesOf(first: number, last: number): number[] {
    const sequences = new Set<number>();
    for (let at = first; at <= last; at++) {
      const sequence = this.#blocks.get(blockOf(at))?.[at % BLOCK_SLOTS] ?? 0;
      if (sequence === 0) break;
      sequences.add(sequence);
    }
    return [...sequences].sort((a, b) => a - b);
  }

  /** Discards the blocks that have no slot above `through`. */
  trim(through: number): void {
    for (const number of this.#blocks.keys()) if (number < blockOf(through + 1)) this.#blocks.delete(number);
  }
}

function blockOf(slot: number): number {
  return Math.floor(slot / BLOCK_SLOTS);
}
