/**
 * The date of a node's clock, as far as it can be right. What comes into a log never falls. A clock that is
 * centuries ahead would use up all timestamps, and the cluster would never write again.
 *
 * A node knows how late it is at most: by the timestamps of the logs, and by the time that has passed since
 * it learned of them. A date that is more than a year above that is passed over, and time continues from
 * there.
 */
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";

export class CredibleDate {
  readonly #elapsed: () => number;
  readonly #unitsPerMillisecond: number;
  readonly #aheadMax: number;
  /** The latest date that was credible, as of `#at`. */
  #latest = 0;
  #at = 0;

  /**
   * @param elapsed milliseconds by a clock that does not jump
   * @param aheadMaxMs how far ahead of what is known a date may be, in milliseconds
   */
  constructor(elapsed: () => number, unitsPerMillisecond: number, aheadMaxMs: number) {
    this.#elapsed = elapsed;
    this.#unitsPerMillisecond = unitsPerMillisecond;
    this.#aheadMax = aheadMaxMs * unitsPerMillisecond;
  }

  /**
   * @param reading of the node's clock, as a timestamp
   * @param logged the highest timestamp of a log that the node knows of; 0 if there is none
   */
  of(reading: number, logged: number): number {
    // A new cluster begins with any date that has a timestamp.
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
