/**
 * The client transactions through a node over the last two minutes, in slots of two seconds, for charts.
 * Durations are counted in buckets, each a fifth wider than the one before. The counts of several nodes can
 * therefore be added and still give quantiles.
 */

export const SLOT_MS = 2000;
export const SLOTS = 60;
const BUCKETS_PER_DOUBLING = 4;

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

interface OpenSlot {
  readonly at: number;
  committed: number;
  refused: number;
  readonly latency: Map<number, number>;
}

export class RecentTraffic {
  readonly #now: () => number;
  /**
   * The difference between `now` and milliseconds since 1970. The system clock is read only once, because it
   * may jump.
   */
  readonly #epoch: number;
  #slots: OpenSlot[] = [];

  /** @param now returns milliseconds from a monotonic clock */
  constructor(now: () => number, wallClock: () => number = Date.now) {
    this.#now = now;
    this.#epoch = wallClock() - now();
  }

  onCommit(milliseconds: number): void {
    const slot = this.#current();
    slot.committed++;
    const bucket = bucketOf(milliseconds);
    slot.latency.set(bucket, (slot.latency.get(bucket) ?? 0) + 1);
  }

  onRefusal(): void {
    this.#current().refused++;
  }

  /** The time that determines the current slot. */
  time(): number {
    return this.#epoch + this.#now();
  }

  /** The finished slots in which something happened, oldest first. */
  read(): TrafficSlot[] {
    const open = startOf(this.time());
    return this.#slots
      .filter(({ at }) => at < open && at >= open - SLOTS * SLOT_MS)
      .map(({ latency, ...slot }) => ({ ...slot, latency: [...latency] }));
  }

  #current(): OpenSlot {
    const at = startOf(this.time());
    const last = this.#slots.at(-1);
    if (last?.at === at) return last;
    const slot = { at, committed: 0, refused: 0, latency: new Map<number, number>() };
    this.#slots = [...this.#slots.slice(-SLOTS), slot];
    return slot;
  }
}

/** The beginning of the slot that contains a point in time. */
export function startOf(time: number): number {
  return Math.floor(time / SLOT_MS) * SLOT_MS;
}

function bucketOf(milliseconds: number): number {
  return Math.round(BUCKETS_PER_DOUBLING * Math.log2(Math.max(1, milliseconds * 1000)));
}

/** The duration in milliseconds that a bucket represents, accurate to a tenth. */
export function millisecondsOf(bucket: number): number {
  return 2 ** (bucket / BUCKETS_PER_DOUBLING) / 1000;
}
