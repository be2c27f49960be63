/**
 * Hands durations to a histogram many at a time. One by one they would delay each commit and each vote, since
 * the code of a histogram has left the processor's caches by then.
 */
import type { Histogram } from "prom-client";

const GATHERED_MAX = 256;

export class GatheredDurations {
  readonly #histogram: Pick<Histogram, "observe">;
  readonly #milliseconds = new Float64Array(GATHERED_MAX);
  #count = 0;

  /** @param histogram counts seconds */
  constructor(histogram: Pick<Histogram, "observe">) {
    this.#histogram = histogram;
  }

  add(milliseconds: number): void {
    this.#milliseconds[this.#count++] = milliseconds;
    if (this.#count === GATHERED_MAX) this.flush();
  }

  /** To be called before the histogram is read. */
  flush(): void {
    for (let i = 0; i < this.#count; i++) this.#histogram.observe(this.#milliseconds[i]! / 1000);
    this.#count = 0;
  }
}
