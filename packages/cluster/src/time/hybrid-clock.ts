/**
 * Hybrid logical time (Kulkarni et al. 2014) in one safe integer. The upper part counts 1/2048 milliseconds
 * since 1970 by the node's clock. The lower part keeps a new timestamp above all timestamps of the logs. The
 * format holds until the year 2109.
 *
 * A wrong clock costs freshness. It decides nothing about data, and it stops no service: a timestamp that is
 * in a log is accepted everywhere, and a node whose clock is refused continues from the timestamps of the
 * logs.
 */
import { type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { CredibleDate } from "./credible-date.ts";

const UNITS_PER_MILLISECOND = 2048;

/** How far ahead of all that a clock knows a timestamp may be that comes from no log, in milliseconds. */
export const MAX_AHEAD_DEFAULT_MS = 10_000;

/**
 * The same for the clock of a node: a year. A clock of another node that is wrong by less is followed, which
 * costs nothing. The bound keeps a single reading from using up the timestamps that there are.
 * @internal
 */
export const NODE_MAX_AHEAD_MS = 365 * 86_400_000;

/** How long the node's clock is passed over after a shard has refused a timestamp, in milliseconds. */
const DOUBT_MS = 60_000;

/** Whether a timestamp is so late that the next ones may come to the hard limit. */
export function isNearLimit(timestamp: number): boolean {
  return timestamp >= TIMESTAMP_MAX - NODE_MAX_AHEAD_MS * UNITS_PER_MILLISECOND;
}

export class HybridClock {
  readonly #milliseconds: () => number;
  readonly #maxAhead: number;
  readonly #elapsed: () => number;
  /** Undefined for a client, whose clock follows that of a node. */
  readonly #date: CredibleDate | undefined;
  /** The highest timestamp of a log that this node knows of. */
  #merged = 0;
  #given = 0;
  /**
   * The readings that are passed over: those above `limit`, until `until` by the clock that does not jump.
   */
  #doubted: { readonly limit: number; readonly until: number } | undefined = undefined;

  /**
   * @param milliseconds since 1970, by this node's clock; may be wrong and may jump.
   * @param maxAheadMs how far ahead of all that this node knows a timestamp may be that comes from no log.
   *   Default: 10 s.
   * @param elapsed milliseconds by a clock that does not jump. A node has one, and passes over dates that
   *   cannot be right. Default: no time passes by it, and all dates are believed.
   */
  constructor(
    milliseconds: () => number,
    maxAheadMs = MAX_AHEAD_DEFAULT_MS,
    elapsed: (() => number) | undefined = undefined,
  ) {
    this.#milliseconds = milliseconds;
    this.#maxAhead = maxAheadMs * UNITS_PER_MILLISECOND;
    this.#elapsed = elapsed ?? (() => 0);
    this.#date = elapsed && new CredibleDate(elapsed, UNITS_PER_MILLISECOND, NODE_MAX_AHEAD_MS);
  }

  /**
   * A timestamp above every one that was merged before, and above every one that was given. Only a clock that
   * was set back by more than `maxAheadMs` makes it fall, but never below what was merged.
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
   * what was merged.
   */
  before(milliseconds: number): CommitTimestamp {
    const latest = Math.max(this.#merged, this.#reading());
    return Math.max(latest - milliseconds * UNITS_PER_MILLISECOND, 0) as CommitTimestamp;
  }

  /** The milliseconds from `timestamp` to the latest moment known here; not below 0. */
  since(timestamp: CommitTimestamp): number {
    return Math.max(this.before(0) - timestamp, 0) / UNITS_PER_MILLISECOND;
  }

  /** Notes a timestamp that is in a log or was admitted. */
  merge(timestamp: CommitTimestamp): void {
    if (timestamp > this.#merged) this.#merged = timestamp;
  }

  /** Whether a timestamp that may come from no log can be used at a shard whose clock is at `clock`. */
  admits(timestamp: CommitTimestamp, clock: CommitTimestamp): boolean {
    return timestamp <= Math.max(clock, this.#merged, this.#physical()) + this.#maxAhead;
  }

  /**
   * A shard has refused a timestamp as too far ahead. This node's clock may be wrong, so it is passed over
   * for a while.
   */
  doubt(): void {
    this.#doubted = { limit: this.#merged + this.#maxAhead, until: this.#elapsed() + DOUBT_MS };
    if (this.#given > this.#doubted.limit) this.#given = 0;
  }

  /** The node's clock, unless it was refused lately. */
  #reading(): number {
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
