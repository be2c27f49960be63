/**
 * Filters a node's wall clock to the dates that can be correct. Timestamps in a log never decrease. A clock
 * that is centuries ahead would use up all timestamps, and the cluster could never write again.
 *
 * A node derives an upper bound on the current time from the timestamps of the logs and the time that has
 * passed since it learned of them. A date more than a year above that bound is ignored, and time continues
 * from the bound.
 */
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";

export class BoundedClock {
  readonly #elapsed: () => number;
  readonly #unitsPerMillisecond: number;
  readonly #aheadMax: number;
  /** The latest date that was credible, as of `#at`. */
  #latest = 0;
  #at = 0;

  /**
   * @param elapsed milliseconds by a monotonic clock
   * @param aheadMaxMs how far ahead of the known time a date may be, in milliseconds
   */
  constructor(elapsed: () => number, unitsPerMillisecond: number, aheadMaxMs: number) {
    this.#elapsed = elapsed;
    this.#unitsPerMillisecond = unitsPerMillisecond;
    this.#aheadMax = aheadMaxMs * unitsPerMillisecond;
  }

  /**
   * @param reading the reading of the node's clock, as a timestamp
   * @param logged the highest timestamp of a log that the node knows of; 0 if there is none
   */
  of(reading: number, logged: number): number {
    // A new cluster starts with any date that a timestamp can represent.
    if (logged === 0) return reading > TIMESTAMP_MAX ? 0 : reading;
    const now = this.#elapsed();
    const passed = Math.floor((now - this.#at) * this.#unitsPerMillisecond);
    const expected = Math.max(logged, this.#latest === 0 ? 0 : this.#latest + passed);
    const date = reading > expected + this.#aheadMax ? expected : reading;
    this.#latest = Math.max(expected, date);
    this.#at = now;
    return date;
  }
}
