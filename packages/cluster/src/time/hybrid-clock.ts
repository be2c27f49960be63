/**
 * Hybrid logical time (Kulkarni et al. 2014) in one safe integer. The upper part counts 1/2048 milliseconds
 * since 1970 by the node's clock. The lower part keeps a new timestamp above all timestamps of the logs. The
 * format lasts until the year 2109.
 *
 * A wrong clock only costs freshness. It affects neither data nor availability: a timestamp that is in a log
 * is accepted everywhere, and a node whose clock is rejected continues from the timestamps of the logs.
 */
import { type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { BoundedClock } from "./bounded-clock.ts";
import { UNITS_PER_MILLISECOND, UNKNOWN_AGE_MS } from "./time-format.ts";

/**
 * How far a timestamp that comes from no log may be ahead of the latest time known to the clock, in
 * milliseconds.
 */
export const MAX_AHEAD_DEFAULT_MS = 10_000;

/**
 * The same for the clock of a node: a year. Another node's clock that is wrong by less is followed, which
 * costs nothing. The bound keeps a single reading from using up the available timestamps.
 * @internal
 */
export const NODE_MAX_AHEAD_MS = 365 * 86_400_000;

/** How long the node's clock is ignored after a shard has rejected a timestamp, in milliseconds. */
const DOUBT_MS = 60_000;

/** A clock that is further behind the logs shows that it is wrong, or that another one is or was. */
const LAG_MAX_MS = 10_000;
/**
 * Time then continues from the last timestamp of the logs, so that a snapshot of a second ago soon includes
 * that commit. It runs slower than the clock and only this far, so that the clock catches up.
 */
const CONTINUED = { rate: 0.75, maxMs: 2000 };

/** Whether a timestamp is so late that the next ones may reach the hard limit. */
export function isNearLimit(timestamp: number): boolean {
  return timestamp >= TIMESTAMP_MAX - NODE_MAX_AHEAD_MS * UNITS_PER_MILLISECOND;
}

export class HybridClock {
  readonly #milliseconds: () => number;
  readonly #maxAhead: number;
  readonly #elapsed: () => number;
  /** Undefined for a client, whose clock follows that of a node. */
  readonly #date: BoundedClock | undefined;
  /** The highest timestamp of a log that this node knows of. */
  #merged = 0;
  /** When the node learned of it, by the monotonic clock. */
  #mergedAt = 0;
  #given = 0;
  /** The readings that are ignored: those above `limit`, until `until` by the monotonic clock. */
  #doubted: { readonly limit: number; readonly until: number } | undefined = undefined;

  /**
   * @param milliseconds since 1970, by this node's clock; may be wrong and may jump.
   * @param maxAheadMs how far a timestamp that comes from no log may be ahead of the latest time known to
   * this node. Default: 10 s.
   * @param elapsed milliseconds by a monotonic clock. A node has one, and ignores dates that cannot be
   * correct. Default: a clock that never advances, and all dates are accepted.
   */
  constructor(
    milliseconds: () => number,
    maxAheadMs = MAX_AHEAD_DEFAULT_MS,
    elapsed: (() => number) | undefined = undefined,
  ) {
    this.#milliseconds = milliseconds;
    this.#maxAhead = maxAheadMs * UNITS_PER_MILLISECOND;
    this.#elapsed = elapsed ?? (() => 0);
    this.#date = elapsed && new BoundedClock(elapsed, UNITS_PER_MILLISECOND, NODE_MAX_AHEAD_MS);
  }

  /**
   * A timestamp above every one that was merged or returned before. Only a clock that was set back by more
   * than `maxAheadMs` makes it decrease, and never below a merged timestamp.
   */
  next(): CommitTimestamp {
    const reading = this.#reading();
    if (this.#given > Math.max(this.#merged, reading) + this.#maxAhead) this.#given = 0;
    const last = Math.max(this.#merged, this.#given);
    this.#given = Math.min(Math.max(last + 1, reading), TIMESTAMP_MAX);
    return this.#given as CommitTimestamp;
  }

  /**
   * Whole milliseconds since 1970, for clients that follow this node; at or above the timestamps of the logs.
   */
  milliseconds(): number {
    const logged = Math.ceil(this.#merged / UNITS_PER_MILLISECOND);
    return Math.max(logged, Math.floor(this.#reading() / UNITS_PER_MILLISECOND), 0);
  }

  /** The timestamp of the moment `milliseconds` ago, by this node's clock; 0 before 1970. */
  ago(milliseconds: number): CommitTimestamp {
    const units = this.#physical() - milliseconds * UNITS_PER_MILLISECOND;
    return Math.min(Math.max(0, units), TIMESTAMP_MAX) as CommitTimestamp;
  }

  /**
   * The timestamp of the moment `milliseconds` before the latest one known here, by the node's clock or by
   * the merged timestamps.
   */
  before(milliseconds: number): CommitTimestamp {
    const latest = Math.max(this.#merged, this.#reading());
    return Math.max(latest - milliseconds * UNITS_PER_MILLISECOND, 0) as CommitTimestamp;
  }

  /** The milliseconds from `timestamp` to the latest moment known here; not below 0. */
  since(timestamp: CommitTimestamp): number {
    return Math.max(this.before(0) - timestamp, 0) / UNITS_PER_MILLISECOND;
  }

  /** Like `since`, but errs towards a higher age if the node's clock and the logs disagree. @internal */
  ageOf(timestamp: CommitTimestamp): number {
    const date = this.date();
    if (date < this.#merged / UNITS_PER_MILLISECOND - LAG_MAX_MS) return UNKNOWN_AGE_MS;
    return Math.max(this.since(timestamp), date - timestamp / UNITS_PER_MILLISECOND);
  }

  /** Milliseconds since 1970 by the node's clock, however wrong that is. @internal */
  date(): number {
    return this.#milliseconds();
  }

  /** Records a timestamp that is in a log or was admitted. */
  merge(timestamp: CommitTimestamp): void {
    if (timestamp <= this.#merged) return;
    this.#merged = timestamp;
    this.#mergedAt = this.#elapsed();
  }

  /** Whether a timestamp that may come from no log can be used at a shard whose clock is at `clock`. */
  admits(timestamp: CommitTimestamp, clock: CommitTimestamp): boolean {
    return timestamp <= Math.max(clock, this.#merged, this.#physical()) + this.#maxAhead;
  }

  /**
   * A shard has rejected a timestamp as too far ahead. This node's clock may be wrong, so it is ignored for a
   * while.
   */
  doubt(): void {
    this.#doubted = { limit: this.#merged + this.#maxAhead, until: this.#elapsed() + DOUBT_MS };
    if (this.#given > this.#doubted.limit) this.#given = 0;
  }

  /** The node's clock, unless it is far behind the logs. */
  #reading(): number {
    const reading = this.#accepted();
    if (reading >= this.#merged - LAG_MAX_MS * UNITS_PER_MILLISECOND) return reading;
    const passedMs = Math.min(CONTINUED.rate * (this.#elapsed() - this.#mergedAt), CONTINUED.maxMs);
    return this.#merged + Math.floor(passedMs * UNITS_PER_MILLISECOND);
  }

  /** The node's clock, unless it was rejected recently. */
  #accepted(): number {
    const physical = this.#physical();
    if (this.#doubted === undefined || physical <= this.#doubted.limit) return physical;
    if (this.#elapsed() < this.#doubted.until) return 0;
    this.#doubted = undefined;
    return physical;
  }

  #physical(): number {
    const reading = Math.floor(this.#milliseconds() * UNITS_PER_MILLISECOND);
    return this.#date === undefined ? reading : this.#date.of(reading, this.#merged);
  }
}
