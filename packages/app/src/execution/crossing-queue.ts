/**
 * AP-60: the calls of one queue that need one other shard. They run in batches of their own, so that many
 * share a two-phase commit. These batches run beside the local ones, which never wait for them. A crossing
 * batch has one attempt, and whatever it cannot do is left to the calls running alone.
 */
import { isKhonsuError } from "@khonsu/core";
import { BatchAttempt, type BatchedCall, STUCK } from "./batch.ts";
import { type AppStore, IN_DOUBT, isInDoubt, isOutage, SERIALIZABLE } from "./call.ts";
import type { OutcomeLogs } from "./outcome-logs.ts";

/** The queue from which the calls come. Each call ends with one of the first three methods. */
export interface CallOwner<C> {
  reply(call: C, reply: string): void;
  runAlone(call: C): void;
  /** The call returns after the batch that next takes it. */
  putBack(calls: readonly C[]): void;
  /** Called when `holders` has lost calls in another way. */
  wake(): void;
  /** How many calls it has answered so far. */
  replyCount(): number;
}

interface BatchEnd {
  /** Nothing has been applied of a call that has none, or an empty one. */
  readonly replies: readonly (string | undefined)[];
  /** Whether those calls get another batch. */
  readonly isRepeated: boolean;
}

/** For how long a conflict makes the calls take holds, in milliseconds. */
const HOLDING_MS = 10_000;

export class CrossingQueue<C extends BatchedCall> {
  /** AP-61: later calls with the same values in their route wait for these. The owner removes them. */
  readonly holders = new Set<C>();
  readonly #shard: number;
  readonly #store: AppStore;
  readonly #logs: OutcomeLogs;
  readonly #owner: CallOwner<C>;
  readonly #closing = new AbortController();
  #waiting: C[] = [];
  #draining: Promise<void> | undefined = undefined;
  /** Conflicts lower it, since one of them fails all calls of a batch. */
  #countMax: number;
  /** Whether the current batch has taken `stallMs`, as it does if the other shard is slow or down. */
  #isSlow = false;
  /** For how long the next batch collects calls, in milliseconds. */
  #delayMs = 0;
  /** By the runtime's clock. */
  #holdsUntil = Number.NEGATIVE_INFINITY;

  constructor(shard: number, store: AppStore, logs: OutcomeLogs, owner: CallOwner<C>) {
    this.#shard = shard;
    this.#store = store;
    this.#logs = logs;
    this.#owner = owner;
    this.#countMax = logs.environment.limits.batchCallsMax;
  }

  /** Called when the batch that reserves the call's outcome has run, and before the next one does. */
  expect(call: C): void {
    if (this.#isHolding) this.holders.add(call);
  }

  /** The call's outcome must be reserved, and its predecessor must have ended. */
  add(call: C): void {
    if (this.#waiting.length >= this.#countMax) this.#owner.runAlone(call);
    else {
      this.#waiting.push(call);
      this.#draining ??= this.#drain();
    }
  }

  /** Ends the current batch, since it may wait for a long time. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#draining;
  }

  get #isHolding(): boolean {
    return this.#logs.environment.runtime.now() < this.#holdsUntil;
  }

  async #drain(): Promise<void> {
    const { limits, nextTurn, runtime } = this.#logs.environment;
    while (this.#waiting.length > 0) {
      // The other calls that the same batch has reserved arrive in this turn.
      await new Promise<void>((resolve) =>
        this.#delayMs > 0 ? runtime.schedule(this.#delayMs, resolve) : nextTurn(resolve),
      );
      const [begunAt, replyCount] = [runtime.now(), this.#owner.replyCount()];
      const cancel = runtime.schedule(limits.stallMs, () => this.#onSlow());
      const calls = this.#waiting.splice(0);
      const end = await this.#commit(calls);
      cancel();
      // As with PostgreSQL's `commit_delay`, a delay pays only while other calls are active.
      const isBusy = this.#owner.replyCount() > replyCount;
      this.#delayMs = isBusy ? Math.min(runtime.now() - begunAt, limits.stallMs) : 0;
      this.#isSlow = false;
      this.#finish(calls, end);
    }
    this.#draining = undefined;
  }

  /** No local call waits for the batch any longer. */
  #onSlow(): void {
    this.#isSlow = true;
    this.#holdsUntil = Number.NEGATIVE_INFINITY;
    this.holders.clear();
    this.#owner.wake();
  }

  async #commit(calls: readonly C[]): Promise<BatchEnd> {
    const { limits } = this.#logs.environment;
    const { signal } = this.#closing;
    const wasHolding = this.#isHolding;
    let replies: readonly (string | undefined)[] = [];
    let isRepeated = false;
    try {
      await this.#store.transact(
        async (tx) => {
          const attempt = new BatchAttempt(tx, this.#logs, { otherShard: this.#shard });
          await attempt.run(calls);
          ({ replies } = attempt);
        },
        { ...SERIALIZABLE, maxRetries: 0, timeout: limits.timeoutMs, signal },
      );
      this.#countMax = Math.min(2 * this.#countMax, limits.batchCallsMax);
    } catch (error) {
      replies = isInDoubt(error) ? replies.map((reply) => reply && IN_DOUBT) : [];
      const isConflict = isKhonsuError(error, "KHONSU_RETRIES_EXHAUSTED") && !isOutage(error);
      isRepeated = error === STUCK || (isConflict && this.#noteConflict(calls.length, wasHolding));
    }
    return { replies, isRepeated };
  }

  #finish(calls: readonly C[], { isRepeated, replies }: BatchEnd): void {
    for (const [i, call] of calls.entries()) {
      const reply = replies[i];
      if (reply) this.#owner.reply(call, reply);
      else if (isRepeated || call.wait !== undefined) this.#owner.putBack([call]);
      else this.#owner.runAlone(call);
    }
  }

  /** Returns whether another batch may do better, because its calls will have holds. */
  #noteConflict(count: number, wasHolding: boolean): boolean {
    if (wasHolding) this.#countMax = Math.ceil(count / 2);
    if (!this.#isSlow) this.#holdsUntil = this.#logs.environment.runtime.now() + HOLDING_MS;
    return !wasHolding && !this.#isSlow;
  }
}
