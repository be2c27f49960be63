/**
 * The subscriptions of one client. Their results are sent in _rounds_: each shows one moment (AP-25), and
 * carries the replies to the mutations that it is the first to include (AP-19).
 */
import type { Runtime } from "@khonsu/core";
import { withinCatchUpTime } from "../watch/catch-up-time.ts";
import type { WatchListener } from "../watch/watch.ts";
import { ClientMutations, type Rounds } from "./client-mutations.ts";
import { findMoment, RERUN_MS } from "./one-moment.ts";
import { Subscription, type SubscriptionTarget } from "./subscription.ts";

/** The client's side. */
export interface RoundSink {
  /** A promise while the client is behind. No query runs again until it resolves. */
  ready(): Promise<void> | undefined;
  /** Calls `send` at once. The client must get all that it passes to listeners as a whole. */
  together(send: () => void): void;
}

export class ClientSubscriptions<K> implements Rounds {
  readonly mutations: ClientMutations;
  readonly #runtime: Runtime;
  readonly #sink: RoundSink;
  readonly #all = new Map<K, Subscription>();
  /** Whether the next round should not wait for the end of `RERUN_MS`. */
  #isUrgent = false;
  #isInRound = false;
  #lastRoundAt = Number.NEGATIVE_INFINITY;
  #cancelPause: (() => void) | undefined = undefined;

  constructor(runtime: Runtime, sink: RoundSink) {
    this.#runtime = runtime;
    this.#sink = sink;
    this.mutations = new ClientMutations(runtime, this);
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  get(key: K): Subscription | undefined {
    return this.#all.get(key);
  }

  values(): Iterable<Subscription> {
    return this.#all.values();
  }

  /** The listener's `onEnd` has to call `remove`. */
  add(key: K, target: SubscriptionTarget, listener: WatchListener): void {
    this.#all.set(key, new Subscription(target, listener, (isUrgent) => this.#onEvent(isUrgent)));
  }

  remove(key: K): void {
    this.#all.get(key)?.stop();
    this.#all.delete(key);
    if (this.isEmpty) this.#endPause();
  }

  onReplyWaits(): void {
    this.#onEvent(false);
  }

  #onEvent(isUrgent: boolean): void {
    this.#isUrgent ||= isUrgent;
    if (this.#isInRound) return;
    if (this.isEmpty) this.mutations.replyToAll();
    else if (this.#isUrgent || this.mutations.areWaiting) void this.#round();
    else if (this.#cancelPause === undefined && [...this.values()].some(isToRun)) {
      const earlyMs = this.#lastRoundAt + RERUN_MS - this.#runtime.now();
      if (earlyMs > 0) this.#cancelPause = this.#runtime.schedule(earlyMs, () => void this.#round());
      else void this.#round();
    }
  }

  #endPause(): void {
    this.#cancelPause?.();
    this.#cancelPause = undefined;
  }

  async #round(): Promise<void> {
    const { mutations } = this;
    this.#isInRound = true;
    this.#endPause();
    await this.#sink.ready();
    await mutations.hold();
    if (mutations.areWaiting) await this.#firstRuns();
    this.#isUrgent = false;
    this.#lastRoundAt = this.#runtime.now();
    const started = [...this.values()].filter(({ result }) => result !== undefined);
    const moment = await findMoment(started, mutations.include(), this.#runtime);
    this.#sink.together(() => {
      mutations.publish();
      for (const [subscription, result] of moment) subscription.send(result);
    });
    this.#isInRound = false;
    this.#onEvent(false);
  }

  /** Only a reply waits for new subscriptions. Otherwise a slow one would stop the rest of its page. */
  #firstRuns(): Promise<void> | undefined {
    const runs = [...this.values()].flatMap(({ firstRun }) => firstRun ?? []);
    return runs.length === 0 ? undefined : withinCatchUpTime(Promise.all(runs), this.#runtime);
  }
}

function isToRun({ isDue, state }: Subscription): boolean {
  return isDue && state !== "stale";
}
