/**
 * One timer for many deadlines, set for the earliest of them. Nearly all of them are cancelled in time, and a
 * timer for each would cost as much as the work that it guards.
 */
import type { Runtime } from "./runtime.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** In milliseconds. A timer shorter than the clock's resolution would fire repeatedly at the same time. */
const SHORTEST_MS = 1;

/** @internal */
export class EarliestTimer {
  readonly #runtime: Pick<Runtime, "now" | "schedule">;
  readonly #onDue: (now: number) => number;
  /** When the timer fires; infinity while it is not set. */
  #at = NEVER;
  #cancel = () => {};

  /**
   * @param onDue handles the deadlines that have passed, and returns the next one, or infinity if there is
   *   none
   */
  constructor(runtime: Pick<Runtime, "now" | "schedule">, onDue: (now: number) => number) {
    this.#runtime = runtime;
    this.#onDue = onDue;
  }

  /** Makes the timer fire at `at` by the runtime's clock, or earlier. */
  setFor(at: number): void {
    if (at >= this.#at) return;
    this.#cancel();
    this.#at = at;
    const left = Math.max(SHORTEST_MS, at - this.#runtime.now());
    this.#cancel = this.#runtime.schedule(left, () => this.#run());
  }

  clear(): void {
    this.#cancel();
    this.#cancel = () => {};
    this.#at = NEVER;
  }

  #run(): void {
    this.clear();
    this.setFor(this.#onDue(this.#runtime.now()));
  }
}
