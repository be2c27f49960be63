/** Limits the open calls and the rate of each user, and of each address that calls without a token. */
import { CallError } from "@khonsu/app";

export interface CallerLimitOptions {
  readonly openCalls: number;
  /** A caller who has been idle for a second may also make this many calls at once. */
  readonly callsPerSecond: number;
}

interface Usage {
  open: number;
  /** A token bucket: the calls that could be made at `at`. */
  allowance: number;
  at: number;
}

const SECOND_MS = 1000;

export class CallerLimits {
  readonly #limits: CallerLimitOptions;
  readonly #now: () => number;
  readonly #usages = new Map<string, Usage>();
  #sweptAt: number;

  /** @param now milliseconds from a monotonic clock */
  constructor(limits: CallerLimitOptions, now: () => number) {
    this.#limits = limits;
    this.#now = now;
    this.#sweptAt = now();
  }

  /** The number of callers that are remembered. */
  get size(): number {
    return this.#usages.size;
  }

  /**
   * Counts a call as open until the result is disposed.
   * @throws CallError `KHONSU_OVERLOADED`
   */
  admit(caller: string): Disposable {
    const { callsPerSecond, openCalls } = this.#limits;
    const now = this.#now();
    this.#forgetIdle(now);
    const usage = this.#usages.get(caller) ?? { open: 0, allowance: callsPerSecond, at: now };
    this.#usages.set(caller, usage);
    usage.allowance = Math.min(
      callsPerSecond,
      usage.allowance + ((now - usage.at) * callsPerSecond) / SECOND_MS,
    );
    usage.at = now;
    if (usage.open >= openCalls) throw overloaded(`${openCalls} open calls`);
    if (usage.allowance < 1) throw overloaded(`${callsPerSecond} calls per second`);
    usage.open++;
    usage.allowance--;
    return { [Symbol.dispose]: () => void usage.open-- };
  }

  /** After a second the allowance is full again, so the caller is like a new one. */
  #forgetIdle(now: number): void {
    if (now - this.#sweptAt < SECOND_MS) return;
    this.#sweptAt = now;
    for (const [caller, { at, open }] of this.#usages)
      if (open === 0 && now - at >= SECOND_MS) this.#usages.delete(caller);
  }
}

function overloaded(limit: string): CallError {
  return new CallError("KHONSU_OVERLOADED", `Cannot serve the call: a caller is limited to ${limit}`);
}
