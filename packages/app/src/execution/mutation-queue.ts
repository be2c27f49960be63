/**
 * The mutations of one route, or of the partitions of one table in one shard (AP-48). One batch commits at a
 * time, so calls on the same row do not conflict with each other. Meanwhile the next one collects its calls,
 * and on a shard's leader it already runs them (AP-5). This file decides what follows each way in which a
 * batch can end (AP-6).
 */
import { isKhonsuError } from "@khonsu/core";
import type { Position } from "../order/position.ts";
import { OUT_OF_ORDER } from "../reply.ts";
import type { AloneRunner } from "./alone.ts";
import { ALONE, STALLED, STUCK } from "./batch.ts";
import { BatchRun, type CallSupply } from "./batch-run.ts";
import { type AppStore, type Call, IN_DOUBT, isInDoubt, isOutage, UNAVAILABLE } from "./call.ts";
import type { Environment } from "./environment.ts";
import { EvictedCalls, type QueuedCall } from "./evicted-calls.ts";
import { OpenBatch, type PreviousBatch } from "./open-batch.ts";
import { OutcomeLogs } from "./outcome-logs.ts";

interface UnfinishedCall {
  readonly reply: Promise<string>;
  readonly position: Position | undefined;
}

/** In one of so many batches, jobs run before the calls of clients. */
const JOBS_FIRST_EVERY = 4;

export class MutationQueue {
  readonly #logs: OutcomeLogs;
  readonly #store: AppStore;
  readonly #evicted: EvictedCalls;
  readonly #environment: Environment;
  /** Oldest first. */
  #waiting: QueuedCall[] = [];
  /** The open calls that have ids. A batch does not search its own chunks, so it must not hold one twice. */
  readonly #open = new Map<string, UnfinishedCall>();
  #draining: Promise<void> | undefined = undefined;
  #onChange: (() => void) | undefined = undefined;
  #arrivals = 0;
  #replies = 0;
  #isClosed = false;
  /** When the last call was added, by the runtime's clock. */
  #usedAt = 0;
  #batchesWithJobs = 0;

  constructor(store: AppStore, alone: AloneRunner, environment: Environment) {
    this.#logs = new OutcomeLogs(store, environment);
    this.#store = store;
    this.#evicted = new EvictedCalls(store, this.#logs, alone, {
      reply: (call, reply) => this.#reply(call, reply),
      putBack: (calls) => {
        this.#putBack(calls);
        this.#wake();
      },
      wake: this.#wake,
      replyCount: () => this.#replies,
    });
    this.#environment = environment;
  }

  /**
   * Resolves with the reply, and never rejects.
   *
   * @param route with its arguments filled in. It is also that of the call's outcome.
   */
  add(call: Call, route: string): Promise<string> {
    if (call.outcome === undefined) return this.#enqueue(call, route);
    const { key } = call.outcome;
    const open = this.#open.get(key);
    if (open !== undefined) {
      if (open.position !== undefined) call.position?.releaseWith(open.position);
      return open.reply;
    }
    const reply = this.#enqueue(call, route);
    this.#open.set(key, { reply, position: call.position });
    this.#logs.noteCall(call.outcome);
    return reply;
  }

  /** Whether the queue has had no call since this time of the runtime's clock, and has none now. */
  isIdleSince(time: number): boolean {
    return this.#usedAt < time && this.#draining === undefined && this.#replies === this.#arrivals;
  }

  /** Finishes the current batch, and refuses the other calls. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const closing = this.#evicted.close();
    this.#wake();
    await closing;
    await this.#draining;
  }

  #reply(call: QueuedCall, reply: string): void {
    if (call.outcome !== undefined) this.#open.delete(call.outcome.key);
    this.#replies++;
    call.resolve(reply);
    if (this.#evicted.release(call)) this.#wake();
  }

  #enqueue(call: Call, route: string): Promise<string> {
    const { limits, runtime, stuck } = this.#environment;
    const { id, name, definition, tables, user, takeArguments, outcome, position, onFailure } = call;
    const { args, isJob, job, jobs } = call;
    this.#usedAt = runtime.now();
    const expiresAt = this.#usedAt - stuck.lostMs + limits.timeoutMs;
    return new Promise((resolve) => {
      this.#waiting.push({
        id,
        name,
        definition,
        tables,
        jobs,
        isJob,
        job,
        args,
        user,
        takeArguments,
        outcome,
        position,
        onFailure,
        route,
        isEvicted: false,
        remote: undefined,
        wait: undefined,
        waitCount: 0,
        tenant: undefined,
        number: this.#arrivals++,
        expiresAt,
        resolve,
      });
      this.#wake();
    });
  }

  readonly #wake = (): void => {
    this.#onChange?.();
    if (this.#waiting.length > 0) this.#draining ??= this.#drain();
  };

  async #drain(): Promise<void> {
    const { nextTurn } = this.#environment;
    let last: OpenBatch | undefined;
    for (;;) {
      // The calls that arrive in this turn join the batch, and the node's timers and sockets are served.
      if (this.#waiting.length > 0 || last?.mayBePredicted) await new Promise<void>(nextTurn);
      if (last?.isEnded === true) {
        last = undefined;
        if (this.#isRemovalDue) await this.#removeExpiredOutcomes();
      }
      const after = this.#isRemovalDue ? undefined : last?.predict();
      const mayBegin = last === undefined || after !== undefined;
      const calls = mayBegin ? this.#takeBatch(after === undefined ? [] : [after.attempt.replies]) : [];
      if (calls.length > 0) last = await this.#begin(calls, last && { ...after!, ended: last.ended });
      else if (last === undefined) break;
      else await this.#nextChange();
    }
    this.#draining = undefined;
  }

  /** Resolves once the calls have run, and the write of their commit has been started. */
  async #begin(calls: QueuedCall[], previous: PreviousBatch | undefined): Promise<OpenBatch> {
    const batch = new OpenBatch(async (own) => {
      const left = await this.#commit(calls, own, previous);
      this.#putBack(left);
    });
    void batch.ended.then(() => this.#onChange?.());
    await batch.executed;
    // The node sends and syncs its entries at the end of this turn.
    if (batch.mayBePredicted) await new Promise<void>(this.#environment.nextTurn);
    return batch;
  }

  /** Resolves when a call may be ready to run, or the last batch has ended. */
  async #nextChange(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#onChange = resolve;
    });
    this.#onChange = undefined;
  }

  #putBack(returned: readonly QueuedCall[]): void {
    const calls = returned.filter(({ wait }) => wait === undefined);
    for (const call of returned) {
      this.#evicted.release(call);
      if (call.wait !== undefined) this.#evicted.wait(call);
    }
    if (calls.length === 0) return;
    const isInOrder = (this.#waiting[0]?.number ?? Number.POSITIVE_INFINITY) > calls.at(-1)!.number;
    this.#waiting = calls.concat(this.#waiting);
    if (!isInOrder) this.#waiting.sort((a, b) => a.number - b.number);
  }

  /**
   * AP-23: takes the oldest calls that may run. Those that wait for a predecessor or a hold stay in their
   * order.
   *
   * @param earlier the batches that commit before these calls if they do
   */
  #takeBatch(earlier: readonly object[], countMax = this.#environment.limits.batchCallsMax): QueuedCall[] {
    const [batch, blocked]: [QueuedCall[], QueuedCall[]] = [[], []];
    const batches = [batch, ...earlier];
    const isHeld = this.#evicted.holds();
    let count = 0;
    if (this.#waiting.some(({ isJob }) => isJob)) this.#shareWithJobs();
    for (const call of this.#waiting) {
      if (batch.length === countMax) break;
      count++;
      const { position } = call;
      const isNext = position === undefined || position.mayFollow(batches) || this.#isClosed;
      const isTaken = isNext && (this.#isClosed || isHeld?.(call) !== true);
      if (!isNext && position.previous!.isLost) {
        // Its own position is lost a little later, which wakes its successor.
        this.#reply(call, OUT_OF_ORDER);
        continue;
      }
      if (!isNext && position.previous!.includedIn !== blocked)
        void position.previous!.changed().then(this.#wake);
      (isTaken ? batch : blocked).push(call);
      if (position !== undefined) position.includedIn = isTaken ? batch : blocked;
    }
    this.#waiting = blocked.concat(this.#waiting.slice(count));
    return batch;
  }

  /** AP-43: a batch ends after a time, so those that come first in it get that time. Jobs have no order. */
  #shareWithJobs(): void {
    const jobs = this.#waiting.filter(({ isJob }) => isJob);
    const calls = this.#waiting.filter(({ isJob }) => !isJob);
    const areJobsFirst = ++this.#batchesWithJobs % JOBS_FIRST_EVERY === 0;
    this.#waiting = areJobsFirst ? jobs.concat(calls) : calls.concat(jobs);
  }

  /** Runs the calls as one transaction, or else in halves. Returns those that are left for the next batch. */
  async #commit(
    offered: readonly QueuedCall[],
    batch?: OpenBatch,
    previous?: PreviousBatch,
  ): Promise<QueuedCall[]> {
    const supply: CallSupply<QueuedCall> = {
      take: (earlier, countMax) => this.#withoutExpired(this.#takeBatch(earlier, countMax)),
      putBack: (calls) => this.#putBack(calls),
      onExecuted: (attempt, calls) => {
        for (const call of calls) this.#evicted.expect(call);
        batch?.onExecuted(attempt);
      },
    };
    const run = new BatchRun(this.#withoutExpired(offered), this.#logs, supply, previous);
    const failure = await run.commit(this.#store);
    const { calls, onlyReserves, replies } = run;
    if (failure?.error === STUCK) return calls;
    const isDoubtful = failure !== undefined && isInDoubt(failure.error);
    const left: QueuedCall[] = [];
    for (const [i, call] of calls.entries()) {
      const reply = replies[i];
      const isReserved = call.outcome === undefined || (failure === undefined && reply === ALONE);
      const isInOrder = failure === undefined || call.position?.previous === undefined;
      if (reply && isDoubtful) this.#reply(call, IN_DOUBT);
      else if (reply && failure === undefined) this.#reply(call, reply);
      else if (call.isEvicted && isReserved && isInOrder) this.#evicted.run(call);
      else left.push(call);
    }
    return failure === undefined || failure.error === STALLED
      ? left
      : this.#afterFailure(left, failure.error, onlyReserves);
  }

  /**
   * @param calls have not been applied
   * @param isOfStore whether the batch has run no body, so that no call is the cause
   */
  async #afterFailure(
    calls: readonly QueuedCall[],
    error: unknown,
    isOfStore: boolean,
  ): Promise<QueuedCall[]> {
    if (isOfStore || isInDoubt(error) || isOutage(error) || isKhonsuError(error, "KHONSU_TIMEOUT")) {
      if (!this.#isClosed) this.#environment.onEvent({ kind: "storeFailed", error });
      for (const call of calls) this.#reply(call, UNAVAILABLE);
      return [];
    }
    if (calls.length <= 1) {
      for (const call of calls) call.isEvicted = true;
      return [...calls];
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
    const { runtime, stuck } = this.#environment;
    const now = this.#isClosed ? Number.POSITIVE_INFINITY : runtime.now() - stuck.lostMs;
    for (const call of calls) if (call.expiresAt <= now) this.#reply(call, UNAVAILABLE);
    return calls.filter(({ expiresAt }) => expiresAt > now);
  }

  get #isRemovalDue(): boolean {
    return !this.#isClosed && this.#logs.isRemovalDue;
  }

  async #removeExpiredOutcomes(): Promise<void> {
    try {
      await this.#logs.removeExpired();
    } catch (error) {
      if (!this.#isClosed) this.#environment.onEvent({ kind: "storeFailed", error });
    }
  }
}
