/**
 * Counts events and their durations over the last two minutes, second by second. Rates, quantiles and the
 * slots of charts all come from these counts. Durations are counted in buckets whose width grows with the
 * duration, so the counts of several seconds or nodes can be added and still give quantiles.
 */
import type { Quantiles } from "../node-status.ts";

export const SLOT_MS = 2000;
export const SLOTS = 60;
const RATE_SECONDS = 10;
const QUANTILE_SECONDS = 60;
/** The buckets in each doubling of the duration: accurate to about 1 %, or in a slot to a tenth. */
const BUCKETS = 32;
const SLOT_BUCKETS = 4;

/** The number of events by duration, as pairs of a bucket and a count. */
type Buckets = Iterable<readonly [bucket: number, count: number]>;

/** Two seconds of a node's transactions, as other nodes receive them. */
export interface TrafficSlot {
  /**
   * The beginning of the slot, in milliseconds since 1970, a multiple of `SLOT_MS`. It follows the node's
   * clock as it was when the node started.
   */
  readonly at: number;
  readonly committed: number;
  readonly refused: number;
  /** The number of commits by duration, as pairs of a bucket and a count. */
  readonly latency: readonly (readonly [bucket: number, count: number])[];
}

export class Counts {
  committed = 0;
  refused = 0;
  readonly latency = new Map<number, number>();

  /** @param bucketOf maps the other's buckets to these */
  add(
    other: { readonly committed: number; readonly refused: number; readonly latency: Buckets },
    bucketOf = (bucket: number) => bucket,
  ): void {
    this.committed += other.committed;
    this.refused += other.refused;
    for (const [bucket, count] of other.latency) this.addToBucket(bucketOf(bucket), count);
  }

  addToBucket(bucket: number, count: number): void {
    this.latency.set(bucket, (this.latency.get(bucket) ?? 0) + count);
  }

  /** The quantiles in milliseconds; null if there are no durations. */
  quantiles(bucketsPerDoubling = SLOT_BUCKETS): Quantiles | null {
    const sorted = [...this.latency].sort(([a], [b]) => a - b);
    const all = sorted.reduce((sum, [, count]) => sum + count, 0);
    if (all === 0) return null;
    const at = (share: number): number => {
      let rest = Math.ceil(share * all);
      let index = 0;
      while (rest > sorted[index]![1]) rest -= sorted[index++]![1];
      return Math.round(2 ** (sorted[index]![0] / bucketsPerDoubling)) / 1000;
    };
    return { p50: at(0.5), p95: at(0.95), p99: at(0.99), max: at(1) };
  }
}

export class RecentEvents {
  readonly #now: () => number;
  /**
   * The difference between `now` and milliseconds since 1970. The system clock is read only once, because it
   * may jump.
   */
  readonly #epoch: number;
  readonly #firstSecond: number;
  /** By seconds since 1970, oldest first. Seconds without events are absent. */
  readonly #seconds = new Map<number, Counts>();

  /** @param now returns milliseconds from a monotonic clock */
  constructor(now: () => number, wallClock: () => number = Date.now) {
    this.#now = now;
    this.#epoch = wallClock() - now();
    this.#firstSecond = this.#second();
  }

  /** Counts an event that succeeded, such as a commit. */
  record(milliseconds: number): void {
    const counts = this.#current();
    counts.committed++;
    counts.addToBucket(Math.round(BUCKETS * Math.log2(Math.max(1, milliseconds * 1000))), 1);
  }

  recordRefusal(): void {
    this.#current().refused++;
  }

  /** The time that determines the current slot. */
  time(): number {
    return this.#epoch + this.#now();
  }

  /** The successful events per second, over the ten seconds before the current one. */
  rate(): number {
    const now = this.#second();
    let sum = 0;
    for (let age = 1; age <= RATE_SECONDS; age++) sum += this.#seconds.get(now - age)?.committed ?? 0;
    return sum / Math.min(RATE_SECONDS, Math.max(1, now - this.#firstSecond));
  }

  /** The quantiles of the last minute; null if nothing succeeded. */
  quantiles(): Quantiles | null {
    const from = this.#second() - QUANTILE_SECONDS;
    const total = new Counts();
    for (const [second, counts] of this.#seconds) if (second > from) total.add(counts);
    return total.quantiles(BUCKETS);
  }

  /** The finished slots in which something happened, oldest first. */
  slots(): TrafficSlot[] {
    const open = startOf(this.time());
    const slots = new Map<number, Counts>();
    for (const [second, counts] of this.#seconds) {
      const at = startOf(second * 1000);
      if (at >= open || at < open - SLOTS * SLOT_MS) continue;
      if (!slots.has(at)) slots.set(at, new Counts());
      slots.get(at)!.add(counts, (bucket) => Math.round((bucket * SLOT_BUCKETS) / BUCKETS));
    }
    return Array.from(slots, ([at, { committed, refused, latency }]) => ({
      at,
      committed,
      refused,
      latency: [...latency],
    }));
  }

  #second(): number {
    return Math.floor(this.time() / 1000);
  }

  #current(): Counts {
    const now = this.#second();
    let counts = this.#seconds.get(now);
    if (counts !== undefined) return counts;
    const oldest = startOf(now * 1000) - SLOTS * SLOT_MS;
    for (const second of this.#seconds.keys()) if (second * 1000 < oldest) this.#seconds.delete(second);
    counts = new Counts();
    this.#seconds.set(now, counts);
    return counts;
  }
}

/** The beginning of the slot that contains a point in time. */
export function startOf(time: number): number {
  return Math.floor(time / SLOT_MS) * SLOT_MS;
}
