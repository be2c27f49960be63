/**
 * The mutations of one route. One batch runs at a time, and the next one collects while it commits, so calls
 * on the same row do not conflict with each other. This file decides what follows each way in which a batch
 * can end (AP-6).
 */
import { isKhonsuError } from "@khonsu/core";
import type { Environment } from "../options.ts";
import type { AloneRunner } from "./alone.ts";
import { runBatch, STALLED } from "./batch.ts";
import {
  type AppStore,
  type Call,
  IN_DOUBT,
  isInDoubt,
  isOutage,
  SERIALIZABLE,
  UNAVAILABLE,
} from "./call.ts";
import { removeOutcomes } from "./outcomes.ts";

interface QueuedCall extends Call {
  /** By the runtime's clock. */
  readonly expiresAt: number;
  readonly resolve: (reply: string | Promise<string>) => void;
}

/**
 * The retries of a batch before it is halved. In a cluster, a transaction with fewer does not yield to
 * advisory locks, so the batches would starve every other writer of a hot row.
 */
const BATCH_RETRIES = 10;
/** Expired outcomes are removed this many times per retention period. */
const REMOVALS_PER_RETENTION = 12;

export class MutationQueue {
  readonly #route: string;
  readonly #store: AppStore;
  readonly #alone: AloneRunner;
  readonly #environment: Environment;
  /** Oldest first. */
  readonly #waiting: QueuedCall[] = [];
  /** The open calls that have ids. A batch cannot hold one twice, since it reads outcomes ahead. */
  readonly #open = new Map<string, Promise<string>>();
  #draining: Promise<void> | undefined = undefined;
  #nextRemovalAt = Number.NEGATIVE_INFINITY;
  #hasOutcomes = false;
  #isClosed = false;

  constructor(route: string, store: AppStore, alone: AloneRunner, environment: Environment) {
    this.#route = route;
    this.#store = store;
    this.#alone = alone;
    this.#environment = environment;
  }

  /** Resolves with the reply, and never rejects. */
  add(call: Call): Promise<string> {
    const { outcomeKey } = call;
    if (outcomeKey === undefined) return this.#enqueue(call);
    let reply = this.#open.get(outcomeKey);
    if (reply === undefined) {
      reply = this.#enqueue(call).finally(() => this.#open.delete(outcomeKey));
      this.#open.set(outcomeKey, reply);
      this.#hasOutcomes = true;
    }
    return reply;
  }

  /** Finishes the current batch, and refuses the other calls. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#draining;
  }

  #enqueue(call: Call): Promise<string> {
    const { limits, runtime } = this.#environment;
    return new Promise((resolve) => {
      this.#waiting.push({ ...call, expiresAt: runtime.now() + limits.timeoutMs, resolve });
      this.#draining ??= this.#drain();
    });
  }

  async #drain(): Promise<void> {
    const { limits, nextTurn } = this.#environment;
    while (this.#waiting.length > 0) {
      // The calls that arrive in this turn join the batch, and the node's timers and sockets are served.
      await new Promise<void>(nextTurn);
      this.#waiting.unshift(...(await this.#commit(this.#waiting.splice(0, limits.batchCallsMax))));
      await this.#removeExpiredOutcomes();
    }
    this.#draining = undefined;
  }

  /** Runs the calls as one transaction, or else in halves. Returns those that are left for the next batch. */
  async #commit(offered: readonly QueuedCall[]): Promise<QueuedCall[]> {
    const environment = this.#environment;
    const calls = this.#withoutExpired(offered);
    if (calls.length === 0) return [];
    const evicted = new Set<QueuedCall>();
    const options = { ...SERIALIZABLE, maxRetries: BATCH_RETRIES, timeout: environment.limits.timeoutMs };
    let replies = new Map<QueuedCall, string>();
    let failure: { readonly error: unknown } | undefined;
    try {
      await this.#store.transact(async (tx) => {
        replies = await runBatch(tx, calls, evicted, environment);
      }, options);
    } catch (error) {
      failure = { error };
    }
    const isDoubtful = failure !== undefined && isInDoubt(failure.error);
    const left: QueuedCall[] = [];
    for (const call of calls) {
      const reply = replies.get(call);
      if (reply !== undefined && isDoubtful) call.resolve(IN_DOUBT);
      else if (reply !== undefined && failure === undefined) call.resolve(reply);
      else if (evicted.has(call)) call.resolve(this.#alone.run(call));
      else left.push(call);
    }
    return failure === undefined || failure.error === STALLED
      ? left
      : this.#afterFailure(left, failure.error);
  }

  /** @param calls have not been applied */
  async #afterFailure(calls: readonly QueuedCall[], error: unknown): Promise<QueuedCall[]> {
    if (isInDoubt(error) || isOutage(error) || isKhonsuError(error, "KHONSU_TIMEOUT")) {
      if (!this.#isClosed) this.#environment.onEvent({ kind: "storeFailed", error });
      for (const call of calls) call.resolve(UNAVAILABLE);
      return [];
    }
    if (calls.length <= 1) {
      for (const call of calls) call.resolve(this.#alone.run(call));
      return [];
    }
    const left: QueuedCall[] = [];
    const middle = calls.length >> 1;
    for (const half of [calls.slice(0, middle), calls.slice(middle)]) {
      await new Promise<void>(this.#environment.nextTurn);
      left.push(...(await this.#commit(half)));
    }
    return left;
  }

  #withoutExpired(calls: readonly QueuedCall[]): QueuedCall[] {
    const now = this.#isClosed ? Number.POSITIVE_INFINITY : this.#environment.runtime.now();
    for (const call of calls) if (call.expiresAt <= now) call.resolve(UNAVAILABLE);
    return calls.filter(({ expiresAt }) => expiresAt > now);
  }

  /** Runs between two batches, because each batch reads the threshold and would conflict with it. */
  async #removeExpiredOutcomes(): Promise<void> {
    const { limits, onEvent, runtime, wallClock } = this.#environment;
    if (!this.#hasOutcomes || this.#isClosed || runtime.now() < this.#nextRemovalAt) return;
    this.#nextRemovalAt = runtime.now() + limits.retentionMs / REMOVALS_PER_RETENTION;
    // This is more than a batch adds, so the removal catches up under any load.
    const limit = 4 * limits.batchCallsMax;
    try {
      const count = await this.#store.transact(
        (tx) => removeOutcomes(tx, this.#route, wallClock() - limits.retentionMs, limit),
        { ...SERIALIZABLE, maxRetries: BATCH_RETRIES, timeout: limits.timeoutMs },
      );
      if (count === limit) this.#nextRemovalAt = Number.NEGATIVE_INFINITY;
    } catch (error) {
      if (!this.#isClosed) onEvent({ kind: "storeFailed", error });
    }
  }
}
