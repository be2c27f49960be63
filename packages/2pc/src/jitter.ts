/**
 * Random delays. The state of the generator (mulberry32) is a single number, so coordinators with equal
 * states get equal delays. It is only good enough to spread out timers.
 */
export class Jitter {
  #state: number;

  /** @param seed any number, a different one for each coordinator */
  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  /** An integer from half of `ticks` to `ticks`, at least 1. */
  around(ticks: number): number {
    this.#state = (this.#state + 0x6d_2b_79_f5) >>> 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    const fraction = ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
    return Math.max(1, Math.ceil(ticks / 2 + (fraction * ticks) / 2));
  }
}
