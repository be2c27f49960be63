/**
 * The changed rows of a chunk, in the order of the changes. The versions of a chunk share one log, and each
 * sees it up to a length of its own. So a change adds one entry and copies nothing.
 *
 * Entries whose places are equal modulo `BUCKETS` form a list, newest first.
 */
import { CHUNK_BITS_MAX } from "./table-shape.ts";

const BUCKETS = 64;
const PLACE_MASK = (1 << CHUNK_BITS_MAX) - 1;
const NO_ENTRIES: readonly number[] = Array.from({ length: BUCKETS }, () => 0);

export class ChangeLog<T> {
  readonly #rows: T[] = [];
  /** For each entry its place, and in the bits above it the next entry of its list. */
  readonly #links: number[] = [];
  /** The first entry of each list. Entries count from 1, and 0 ends a list. */
  readonly #heads = NO_ENTRIES.slice();

  get length(): number {
    return this.#rows.length;
  }

  add(place: number, row: T): void {
    const bucket = place & (BUCKETS - 1);
    this.#links.push((this.#heads[bucket]! << CHUNK_BITS_MAX) | place);
    this.#heads[bucket] = this.#rows.push(row);
  }

  /** The last row for a place among the first `length` entries. */
  at(place: number, length: number): T | undefined {
    for (let entry = this.#heads[place & (BUCKETS - 1)]!; entry > 0; ) {
      const link = this.#links[entry - 1]!;
      if ((link & PLACE_MASK) === place && entry <= length) return this.#rows[entry - 1];
      entry = link >> CHUNK_BITS_MAX;
    }
    return undefined;
  }

  /** Visits the last row for each place among the first `length` entries, in the order of places. */
  each(length: number, visit: (row: T, place: number) => void): void {
    // A log has fewer than 2^16 entries (see `Chunk.put`), so one number holds a place and an entry.
    const order = new Int32Array(length);
    for (let i = 0; i < length; i++) order[i] = ((this.#links[i]! & PLACE_MASK) << 16) | i;
    order.sort();
    for (let i = 0; i < length; i++) {
      const place = order[i]! >> 16;
      if (i + 1 === length || order[i + 1]! >> 16 !== place) visit(this.#rows[order[i]! & 0xffff]!, place);
    }
  }
}
