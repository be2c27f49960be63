/**
 * A client that writes without a pause and records the time of each acknowledgement. The longest time
 * between two of them is how long a failure interrupted it.
 */

/** A failure counts as over after this many writes that began after it were acknowledged. */
const RECOVERED = 20;
const RETRY_MS = 5;

export class Probe {
  readonly #write: () => Promise<unknown>;
  #isStopped = false;
  #last = performance.now();
  #longest = 0;
  #acknowledged = 0;
  #waiting: { readonly count: number; readonly resolve: () => void } | undefined;
  readonly #running: Promise<void>;

  constructor(write: () => Promise<unknown>) {
    this.#write = write;
    this.#running = this.#run();
  }

  /** Waits until writes are quick, and measures pauses from then on. */
  async begin(): Promise<void> {
    await this.untilAcknowledged(RECOVERED);
    this.#longest = 0;
  }

  /** Ends the probe. Resolves with the longest gap since it began, in milliseconds. */
  async end(): Promise<number> {
    this.#isStopped = true;
    await this.#running;
    return this.#longest;
  }

  /** Resolves once `count` further writes were begun and acknowledged. */
  untilAcknowledged(count: number): Promise<void> {
    // One write more, because the first acknowledgement may belong to a write that had already begun.
    return new Promise((resolve) => {
      this.#waiting = { count: this.#acknowledged + count + 1, resolve };
    });
  }

  /**
   * The longest gap in milliseconds, from the last acknowledgement before this call until writes continue.
   * Ends the probe.
   */
  async gap(): Promise<number> {
    this.#longest = 0;
    await this.untilAcknowledged(RECOVERED);
    return this.end();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#write();
      } catch {
        // Tries again, as a client of the cluster would.
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        continue;
      }
      this.#note(performance.now());
    }
  }

  #note(now: number): void {
    this.#longest = Math.max(this.#longest, now - this.#last);
    this.#last = now;
    this.#acknowledged++;
    if (this.#waiting !== undefined && this.#acknowledged >= this.#waiting.count) {
      const { resolve } = this.#waiting;
      this.#waiting = undefined;
      resolve();
    }
  }
}
