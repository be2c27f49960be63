/** The subscriptions of one client, which the replies to its mutations wait for. */
import type { Runtime } from "@khonsu/core";
import type { Subscription } from "./subscription.ts";

/** A reply waits at most this many milliseconds for queries, so that a slow one does not hold it back. */
const CATCH_UP_MS = 5000;

export class Subscriptions<K> extends Map<K, Subscription> {
  readonly #runtime: Runtime;
  /** A round checks each subscription once, for all the mutations that have ended before it. */
  #lastRound: Promise<void> = Promise.resolve();
  #isLastRoundStarted = true;

  constructor(runtime: Runtime) {
    super();
    this.#runtime = runtime;
  }

  /** Resolves once all listeners have replies that include every commit that was acknowledged before. */
  catchUp(): Promise<void> {
    if (!this.#isLastRoundStarted) return this.#lastRound;
    this.#isLastRoundStarted = false;
    const round = this.#lastRound.then(() => {
      this.#isLastRoundStarted = true;
      return Promise.all(Array.from(this.values(), (subscription) => subscription.catchUp()));
    });
    this.#lastRound = withinCatchUpTime(round, this.#runtime);
    return this.#lastRound;
  }
}

/** @param work must not reject */
export function withinCatchUpTime(work: Promise<unknown>, runtime: Runtime): Promise<void> {
  return new Promise((resolve) => {
    const cancel = runtime.schedule(CATCH_UP_MS, resolve);
    void work.then(cancel).then(resolve);
  });
}
