/**
 * The system clock, which a test can advance, so that a timeout can expire immediately, however busy the
 * machine is.
 */
import { type Runtime, systemRuntime } from "@khonsu/core";

interface Timer {
  readonly at: number;
  readonly run: () => void;
}

export class SkippingClock implements Runtime {
  readonly #timers = new Set<Timer>();
  #skipped = 0;

  readonly random = systemRuntime.random;

  now(): number {
    return systemRuntime.now() + this.#skipped;
  }

  schedule(milliseconds: number, run: () => void): () => void {
    const timer: Timer = {
      at: this.now() + milliseconds,
      run: () => {
        cancel();
        run();
      },
    };
    const cancelReal = systemRuntime.schedule(milliseconds, timer.run);
    const cancel = () => {
      cancelReal();
      this.#timers.delete(timer);
    };
    this.#timers.add(timer);
    return cancel;
  }

  /** Advances the clock and runs the timers that are due by then, in order. */
  skip(milliseconds: number): void {
    this.#skipped += milliseconds;
    const due = [...this.#timers].filter(({ at }) => at <= this.now());
    for (const timer of due.sort((a, b) => a.at - b.at)) if (this.#timers.has(timer)) timer.run();
  }
}
