/**
 * Partitions transaction outcomes by start timestamp (`birth` in the transaction id). Each store covers one
 * time span. When the expiry threshold rises, whole stores are dropped and at most one has to be scanned. An
 * outcome table keeps outcomes for minutes, and its threshold rises every few seconds.
 */
import type { Timestamp } from "./transaction-id.ts";

/**
 * The number of timestamps in a span. Any number is correct; this is about a second in units of 1/2048 ms.
 */
const SPAN = 2 ** 21;

export interface StartTimeStore {
  readonly size: number;
  deleteUpTo(threshold: Timestamp): void;
}

export class ByStartTime<S extends StartTimeStore> {
  readonly #make: () => S;
  readonly #spans = new Map<number, S>();

  constructor(make: () => S) {
    this.#make = make;
  }

  /** The number of entries in all stores. */
  get size(): number {
    let size = 0;
    for (const store of this.#spans.values()) size += store.size;
    return size;
  }

  /** The store for a start timestamp, if there is one. */
  find(start: Timestamp): S | undefined {
    return this.#spans.get(Math.floor(start / SPAN));
  }

  /** Returns the store for a start timestamp, creating it if necessary. */
  obtain(start: Timestamp): S {
    const span = Math.floor(start / SPAN);
    let store = this.#spans.get(span);
    if (store === undefined) {
      store = this.#make();
      this.#spans.set(span, store);
    }
    return store;
  }

  /** Removes all entries with a start timestamp up to `threshold`. */
  deleteUpTo(threshold: Timestamp): void {
    const last = Math.floor(threshold / SPAN);
    for (const [span, store] of this.#spans) {
      if (span === last) store.deleteUpTo(threshold);
      if (span < last || store.size === 0) this.#spans.delete(span);
    }
  }

  /** The stores, ordered by start timestamp. */
  stores(): S[] {
    return [...this.#spans].sort(([a], [b]) => a - b).map(([, store]) => store);
  }
}
