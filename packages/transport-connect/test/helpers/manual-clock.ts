/** A clock with timers that moves only when a test moves it. */
import type { Runtime } from "@khonsu/core";

interface Timer {
  readonly at: number;
  readonly run: () => void;
}

export class ManualClock implements Pick<Runtime, "now" | "schedule"> {
  readonly #timers = new Set<Timer>();
  #now = 0;
  #scheduled = 0;

  /** The number of timers set so far. */
  get scheduled(): number {
    return this.#scheduled;
  }

  now(): number {
    return this.#now;
  }

  schedule(milliseconds: number, run: () => void): () => void {
    const timer = { at: this.#now + milliseconds, run };
    this.#scheduled++;
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }

  /** Advances time and runs the timers that become due, in order. */
  pass(milliseconds: number): void {
    const until = this.#now + milliseconds;
    for (let next = this.#first(); next !== undefined && next.at <= until; next = this.#first()) {
      this.#timers.delete(next);
      this.#now = next.at;
      next.run();
    }
    this.#now = until;
  }

  /** Advances time as if the process were paused. Timers that became due meanwhile run once, afterwards. */
  stall(milliseconds: number): void {
    this.#now += milliseconds;
    const due = [...this.#timers].filter(({ at }) => at <= this.#now).sort((a, b) => a.at - b.at);
    for (const timer of due) if (this.#timers.delete(timer)) timer.run();
  }

  #first(): Timer | undefined {
    return [...this.#timers].sort((a, b) => a.at - b.at)[0];
  }
}
