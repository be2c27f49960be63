/**
 * Measures interruptions of service. One client for each shard commits to a key of that shard repeatedly. The
 * interruption after a fault lasts until each client has an acknowledged commit that began after the fault.
 */

/** Commits something to the shard. The promise always settles. */
export type Probe = () => Promise<void>;

export class PauseProbe {
  /** For each probe, when each acknowledged commit began and when it was acknowledged, in this order. */
  readonly #commits: { readonly begun: number; readonly acknowledged: number }[][];
  #isOver = false;
  readonly #running: Promise<unknown>;
  #acknowledged = 0;

  constructor(probes: readonly Probe[], betweenMs = 10) {
    this.#commits = probes.map(() => []);
    this.#running = Promise.all(probes.map((probe, index) => this.#run(probe, index, betweenMs)));
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /**
   * Waits for the end of the interruption after a fault.
   * @param at when the fault happened, by `performance.now`
   * @returns the length of the interruption, in milliseconds
   */
  async pauseAfter(at: number, limitMs: number): Promise<number> {
    const deadline = performance.now() + limitMs;
    for (;;) {
      const firsts = this.#commits.map((commits) => commits.find(({ begun }) => begun >= at));
      const known = firsts.filter((first) => first !== undefined);
      if (known.length === firsts.length)
        return Math.max(...known.map(({ acknowledged }) => acknowledged)) - at;
      if (performance.now() > deadline) throw new Error(`service was not back within ${limitMs} ms`);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  async close(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  async #run(probe: Probe, index: number, betweenMs: number): Promise<void> {
    while (!this.#isOver) {
      const begun = performance.now();
      try {
        await probe();
        this.#commits[index]!.push({ begun, acknowledged: performance.now() });
        this.#acknowledged++;
      } catch {
        // The commit was not acknowledged, so the next attempt counts.
      }
      await new Promise((resolve) => setTimeout(resolve, betweenMs));
    }
  }
}
