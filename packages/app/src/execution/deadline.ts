/**
 * AP-27: the operations of a body check its deadline. A loop of reads that the store serves at once never
 * lets a timer fire, so the timeout of its transaction would not end it.
 */
import type { Environment } from "./environment.ts";
import type { CallIdentity, StuckError } from "./stuck-calls.ts";

/** The clock is read once in so many checks. An operation makes two or three. */
const CHECKS_PER_READING = 16;

export class Deadline {
  /** Defined once an operation has failed. The body fails then too, even if it catches the error. */
  error: StuckError | undefined = undefined;
  readonly #call: CallIdentity;
  readonly #environment: Environment;
  readonly #startedAt: number;
  #readAt: number;
  #longestGapMs = 0;
  #count = 0;

  constructor(call: CallIdentity, startedAt: number, environment: Environment) {
    this.#call = call;
    this.#environment = environment;
    this.#startedAt = startedAt;
    this.#readAt = startedAt;
  }

  /** @throws StuckError */
  readonly check = (): void => {
    if (this.error === undefined && ++this.#count % CHECKS_PER_READING === 0) this.#readClock();
    if (this.error !== undefined) throw this.error;
  };

  #readClock(): void {
    const { limits, runtime, stuck } = this.#environment;
    const now = runtime.now();
    this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#readAt);
    this.#readAt = now;
    // In a long gap the process may have been paused, or another call may have kept the thread.
    const isCertain = this.#longestGapMs < limits.timeoutMs / 2;
    const elapsedMs = now - this.#startedAt;
    if (elapsedMs > limits.timeoutMs) this.error = stuck.add(this.#call, elapsedMs, isCertain);
  }
}
