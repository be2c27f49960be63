/**
 * A list of deadlines that all have the same duration. They fall due in the order in which they were added,
 * so one timer serves them all.
 */
import type { Runtime } from "@khonsu/core";
import { EarliestTimer } from "@khonsu/core/internal";

/** The consumed part of the list is dropped once it has this many items and is the larger part. */
const USED_MAX = 64;

interface Deadline {
  /** According to the runtime's clock. */
  readonly at: number;
  /** Undefined once the deadline has passed or was cancelled. */
  onDue: (() => void) | undefined;
}

export class Deadlines {
  readonly #runtime: Runtime;
  readonly #milliseconds: number;
  readonly #timer: EarliestTimer;
  /** In the order in which they are due. */
  #list: Deadline[] = [];
  #next = 0;

  /** @param milliseconds the time from adding a deadline until it is due */
  constructor(runtime: Runtime, milliseconds: number) {
    this.#runtime = runtime;
    this.#milliseconds = milliseconds;
    this.#timer = new EarliestTimer(runtime, (now) => this.#run(now));
  }

  /** Calls `onDue` at the deadline. @returns the argument for `cancel` */
  add(onDue: () => void): Deadline {
    const deadline = { at: this.#runtime.now() + this.#milliseconds, onDue };
    this.#list.push(deadline);
    this.#timer.setFor(deadline.at);
    return deadline;
  }

  cancel(deadline: Deadline): void {
    deadline.onDue = undefined;
    // Most deadlines are cancelled in order, and should not outlive a young-generation garbage collection.
    const list = this.#list;
    while (this.#next < list.length && list[this.#next]!.onDue === undefined) this.#next++;
    if (this.#next < Math.max(USED_MAX, list.length / 2)) return;
    this.#list = list.slice(this.#next);
    this.#next = 0;
  }

  /** @returns the next deadline */
  #run(now: number): number {
    while (this.#next < this.#list.length) {
      const deadline = this.#list[this.#next]!;
      const { onDue } = deadline;
      if (onDue !== undefined && deadline.at > now) break;
      this.cancel(deadline);
      onDue?.();
    }
    return this.#list[this.#next]?.at ?? Number.POSITIVE_INFINITY;
  }
}
