/**
 * Limits the open calls, subscriptions and rate of each user, and of each address without a token. The
 * refused tokens and the pings of an address have rates of their own, so they use up nobody's calls (AP-34).
 */
import { CallError } from "@khonsu/app";
import { ACCOUNT_BYTES_MAX } from "@khonsu/transport-connect/internal";

export interface CallerLimitOptions {
  readonly openCalls: number;
  readonly subscriptions: number;
  /** A caller who has been idle for a second may also make this many calls at once. */
  readonly callsPerSecond: number;
}

interface Usage {
  open: number;
  subscriptions: number;
  /** The size of their results, which the node keeps in order to send only what has changed. */
  resultBytes: number;
  /** A token bucket: the calls that could be made at `at`. */
  allowance: number;
  at: number;
}

const SECOND_MS = 1000;
/** An address may send one refused token for this many calls that it may make. */
const CALLS_PER_REFUSAL = 10;
const REFUSALS_PER_SECOND_MIN = 10;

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
    const { openCalls } = this.#limits;
    const usage = this.#usageOf(caller);
    if (usage.open >= openCalls) throw overloaded(`${openCalls} open calls`);
    this.#spend(usage);
    usage.open++;
    return { [Symbol.dispose]: () => void usage.open-- };
  }

  /**
   * Counts subscriptions until the result is disposed. For the rate, they are one call.
   * @throws CallError `KHONSU_OVERLOADED`
   */
  subscribe(caller: string, count: number): Disposable {
    const { subscriptions } = this.#limits;
    const usage = this.#usageOf(caller);
    if (usage.subscriptions + count > subscriptions) throw overloaded(`${subscriptions} subscriptions`);
    this.#spend(usage);
    usage.subscriptions += count;
    return {
      [Symbol.dispose]() {
        usage.subscriptions -= count;
      },
    };
  }

  /**
   * Counts a change in the size of the results of a caller's subscriptions.
   * @throws CallError `KHONSU_OVERLOADED`, and counts nothing
   */
  resizeResults(caller: string, addedBytes: number): void {
    const usage = this.#usageOf(caller);
    if (usage.resultBytes + addedBytes > ACCOUNT_BYTES_MAX)
      throw overloaded(`${ACCOUNT_BYTES_MAX / 2 ** 20} MiB of subscribed results`);
    usage.resultBytes += addedBytes;
  }

  /** @throws CallError `KHONSU_OVERLOADED` */
  countRefusal(address: string): void {
    const rate = Math.max(
      REFUSALS_PER_SECOND_MIN,
      Math.floor(this.#limits.callsPerSecond / CALLS_PER_REFUSAL),
    );
    if (!take(this.#usageOf(`refused ${address}`, rate)))
      throw overloaded(`${rate} refused tokens per second`);
  }

  admitsPing(address: string): boolean {
    return take(this.#usageOf(`pings ${address}`));
  }

  #spend(usage: Usage): void {
    if (!take(usage)) throw overloaded(`${this.#limits.callsPerSecond} calls per second`);
  }

  #usageOf(caller: string, callsPerSecond = this.#limits.callsPerSecond): Usage {
    const now = this.#now();
    this.#forgetIdle(now);
    const usage = this.#usages.get(caller) ?? {
      open: 0,
      subscriptions: 0,
      resultBytes: 0,
      allowance: callsPerSecond,
      at: now,
    };
    this.#usages.set(caller, usage);
    usage.allowance = Math.min(
      callsPerSecond,
      usage.allowance + ((now - usage.at) * callsPerSecond) / SECOND_MS,
    );
    usage.at = now;
    return usage;
  }

  /** After a second the allowance is full again, so the caller is like a new one. */
  #forgetIdle(now: number): void {
    if (now - this.#sweptAt < SECOND_MS) return;
    this.#sweptAt = now;
    for (const [caller, { at, open, resultBytes, subscriptions }] of this.#usages)
      if (open + subscriptions + resultBytes === 0 && now - at >= SECOND_MS) this.#usages.delete(caller);
  }
}

function take(usage: Usage): boolean {
  if (usage.allowance < 1) return false;
  usage.allowance--;
  return true;
}

function overloaded(limit: string): CallError {
  return new CallError("KHONSU_OVERLOADED", `Cannot serve the call: a caller is limited to ${limit}`);
}
