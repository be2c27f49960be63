/**
 * Shares the limit of a caller's subscriptions among their connections. A connection whose network has gone
 * is never closed, and would keep its share for minutes. So one that has fallen silent gives way to a new
 * one.
 */
import { CallError } from "@khonsu/app";
import type { CallerLimits } from "./caller-limits.ts";

export interface Subscriber {
  /** When it last sent a message, by the clock `now`. */
  readonly heardAt: number;
  /** Ends its subscriptions, so that its client starts them again if it is still there. */
  giveWay(): void;
}

/** A client pings every five seconds. */
const SILENCE_MS = 7000;

export class SubscriptionLimits {
  readonly #limits: CallerLimits;
  readonly #now: () => number;
  /** By account: how many shares each subscriber has. */
  readonly #holders = new Map<string, Map<Subscriber, number>>();

  constructor(limits: CallerLimits, now: () => number) {
    this.#limits = limits;
    this.#now = now;
  }

  /**
   * Counts subscriptions until the result is disposed.
   * @throws CallError `KHONSU_OVERLOADED`
   */
  take(account: string, count: number, subscriber: Subscriber): Disposable {
    const share = this.#share(account, count, subscriber);
    const holders = this.#holders.get(account) ?? new Map<Subscriber, number>();
    this.#holders.set(account, holders.set(subscriber, (holders.get(subscriber) ?? 0) + 1));
    return {
      [Symbol.dispose]: () => {
        const left = holders.get(subscriber)! - 1;
        share[Symbol.dispose]();
        if (left > 0) holders.set(subscriber, left);
        else if (holders.delete(subscriber) && holders.size === 0) this.#holders.delete(account);
      },
    };
  }

  #share(account: string, count: number, subscriber: Subscriber): Disposable {
    for (;;) {
      try {
        return this.#limits.subscribe(account, count);
      } catch (error) {
        const isSilent = (other: Subscriber) =>
          other !== subscriber && this.#now() - other.heardAt >= SILENCE_MS;
        const silent = [...(this.#holders.get(account)?.keys() ?? [])].find(isSilent);
        if (silent === undefined || !(error instanceof CallError)) throw error;
        silent.giveWay();
      }
    }
  }
}
