/**
 * Passes durations to a histogram in batches. Recording them one by one would delay each commit and each
 * vote, since the histogram's code is no longer in the CPU caches by then.
 */

const GATHERED_MAX = 256;

export class GatheredDurations {
  readonly #histogram: { observe(seconds: number): void };
  readonly #milliseconds = new Float64Array(GATHERED_MAX);
  #count = 0;

  /** @param histogram counts seconds */
  constructor(histogram: { observe(seconds: number): void }) {
    this.#histogram = histogram;
  }

  add(milliseconds: number): void {
    this.#milliseconds[this.#count++] = milliseconds;
    if (this.#count === GATHERED_MAX) this.flush();
  }

  /** Must be called before the histogram is read. */
  flush(): void {
    for (let i = 0; i < this.#count; i++) this.#histogram.observe(this.#milliseconds[i]! / 1000);
    this.#count = 0;
  }
}
