/**
 * The transaction of one batch, through all of its attempts.
 *
 * A leader is idle while an entry is synced and replicated. So the next batch runs in that time, on the
 * predicted result of the commit in progress (AP-5, TX-70; ADR 26 has the figures):
 *
 * 1. `ahead`: its first attempt runs the calls that were waiting, and waits for the previous batch to end. It
 *    then runs the calls that have arrived since, so that batches do not shrink, and commits.
 * 2. `sequential`: if the prediction has not held, that attempt fails with a conflict. Later attempts, and
 *    those of a batch that follows no prediction, begin only after the previous batch has ended.
 * 3. `over`: `transact` has returned. After a timeout an attempt may still be running, and must then neither
 *    take calls from the queue nor return any.
 */
import type { TransactionContext } from "@khonsu/core";
import { isPartitionRoute } from "../route.ts";
import { BatchAttempt, type BatchedCall } from "./batch.ts";
import { type AppStore, BATCH_RETRIES, SERIALIZABLE } from "./call.ts";
import type { PreviousBatch } from "./open-batch.ts";
import type { OutcomeLogs } from "./outcome-logs.ts";

/** The queue, as a batch uses it while it runs. */
export interface CallSupply<C> {
  /** @param earlier the batches that commit before these calls if they do */
  take(earlier: readonly object[], countMax: number): C[];
  putBack(calls: readonly C[]): void;
  /** Called when an attempt is about to commit these calls. */
  onExecuted(attempt: BatchAttempt, calls: readonly C[]): void;
}

/** AP-4: the holder of an advisory lock may be a call that waits for another shard. In milliseconds. */
const LOCK_WAIT_MS = 25;

export class BatchRun<C extends BatchedCall> {
  /** Those that the batch has at present. */
  calls: C[];
  /** For `calls`, from the last attempt that has run all of them. They hold only if it commits. */
  replies: readonly string[] = [];
  /** Whether it has had only calls that run alone, so that it has run no body. */
  onlyReserves: boolean;
  readonly #logs: OutcomeLogs;
  readonly #supply: CallSupply<C>;
  readonly #previous: PreviousBatch | undefined;
  #stage: "ahead" | "sequential" | "over";

  constructor(calls: C[], logs: OutcomeLogs, supply: CallSupply<C>, previous: PreviousBatch | undefined) {
    this.calls = calls;
    this.onlyReserves = calls.every(({ isEvicted }) => isEvicted);
    this.#logs = logs;
    this.#supply = supply;
    this.#previous = previous;
    this.#stage = previous === undefined ? "sequential" : "ahead";
  }

  /** Resolves once the previous batch has ended too. Undefined if this one has committed. */
  async commit(store: AppStore): Promise<{ readonly error: unknown } | undefined> {
    const previous = this.#previous;
    const options = {
      ...SERIALIZABLE,
      maxRetries: BATCH_RETRIES,
      timeout: this.#logs.environment.limits.timeoutMs,
      after: previous?.prediction,
      lockWaitMs: this.calls.some(({ route }) => isPartitionRoute(route)) ? LOCK_WAIT_MS : undefined,
    };
    let failure: { readonly error: unknown } | undefined;
    try {
      if (this.calls.length > 0) await store.transact((tx) => this.#attempt(tx), options);
    } catch (error) {
      failure = { error };
    }
    this.#stage = "over";
    if (previous !== undefined) await previous.ended;
    return failure;
  }

  async #attempt(tx: TransactionContext): Promise<void> {
    const attempt = await (this.#stage === "ahead" ? this.#runAhead(tx) : this.#runSequential(tx));
    if (this.#stage === "over") return;
    attempt.finish();
    const { replies } = attempt;
    // The next batch runs those that had no turn.
    this.#supply.putBack(this.calls.filter((_, i) => replies[i] === undefined));
    this.calls = this.calls.filter((_, i) => replies[i] !== undefined);
    this.replies = replies.filter((reply) => reply !== undefined);
    this.#supply.onExecuted(attempt, this.calls);
  }

  async #runAhead(tx: TransactionContext): Promise<BatchAttempt> {
    const { limits, nextTurn } = this.#logs.environment;
    const attempt = new BatchAttempt(tx, this.#logs, { after: this.#previous });
    this.#stage = "sequential";
    await attempt.run(this.calls);
    await this.#previous!.ended;
    // The replies to the previous batch are sent first, and further calls may arrive.
    await new Promise<void>(nextTurn);
    const room = attempt.isFull || this.#isOver ? 0 : limits.batchCallsMax - this.calls.length;
    const more = this.#supply.take(attempt.follows, room);
    this.onlyReserves &&= more.every(({ isEvicted }) => isEvicted);
    this.calls = this.calls.concat(more);
    await attempt.run(this.calls);
    return attempt;
  }

  async #runSequential(tx: TransactionContext): Promise<BatchAttempt> {
    const attempt = new BatchAttempt(tx, this.#logs);
    if (this.#previous !== undefined) await this.#previous.ended;
    await attempt.run(this.calls);
    return attempt;
  }

  get #isOver(): boolean {
    return this.#stage === "over";
  }
}
