/**
 * Combines timers that are due within the same millisecond into one. The groups of a node tick at the same
 * times. With separate timers, the ticks would be spread over several turns of the event loop, because a
 * timer counts whole milliseconds from the turn in which it starts. Each turn would then cost a wake-up and
 * its own messages.
 */
import type { Runtime } from "@khonsu/core";

/** The rounding error that a sum of milliseconds may have as a floating-point number. */
const ROUNDING_MS = 1e-6;

interface Due {
  readonly callbacks: Set<{ readonly run: () => void }>;
  cancel: () => void;
}

export class SharedTimers {
  readonly #runtime: Pick<Runtime, "now" | "schedule">;
  /** The timers by the millisecond in which they are due. */
  readonly #due = new Map<number, Due>();

  constructor(runtime: Pick<Runtime, "now" | "schedule">) {
    this.#runtime = runtime;
  }

  /**
   * Calls `run` once after `milliseconds`, or up to one millisecond earlier.
   * @returns a function that cancels the call
   */
  after(milliseconds: number, run: () => void): () => void {
    const at = Math.floor(this.#runtime.now() + milliseconds + ROUNDING_MS);
    const due = this.#due.get(at) ?? this.#schedule(at, milliseconds);
    const callback = { run };
    due.callbacks.add(callback);
    return () => {
      due.callbacks.delete(callback);
      if (due.callbacks.size === 0) this.#forget(at, due);
    };
  }

  #schedule(at: number, milliseconds: number): Due {
    const due: Due = { callbacks: new Set(), cancel: () => {} };
    this.#due.set(at, due);
    due.cancel = this.#runtime.schedule(milliseconds, () => {
      this.#forget(at, due);
      for (const { run } of due.callbacks) run();
    });
    return due;
  }

  #forget(at: number, due: Due): void {
    due.cancel();
    if (this.#due.get(at) === due) this.#due.delete(at);
  }
}
