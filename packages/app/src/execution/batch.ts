/** One attempt of a batch: its calls run one after the other in one transaction, each above a savepoint. */
import type { TransactionContext } from "@khonsu/core";
import { clusterInternalsOf, type RemoteAccess, type Wait } from "@khonsu/core/tables";
import { errorCodeOf, errorReply, mayBeResent } from "../reply.ts";
import { isPartitionRoute } from "../route.ts";
import { BatchTime } from "./batch-time.ts";
import { batchedTransaction } from "./batched-transaction.ts";
import { type Call, failureReply } from "./call.ts";
import { type CallEnd, CallScope } from "./call-scope.ts";
import type { Environment } from "./environment.ts";
import { BatchOutcomes, type OpenWindows } from "./outcome-log.ts";
import type { OutcomeLogs } from "./outcome-logs.ts";
import { OwnRowOutcomes } from "./own-row-outcomes.ts";
import { StuckError } from "./stuck-calls.ts";
import { isolate } from "./supervisor.ts";

/** Ends an attempt whose transaction is blocked by the operations of an evicted call. */
export const STALLED = new Error("A call has stalled its batch");
/** Ends an attempt in which a call had to be ended. */
export const STUCK = new Error("A call of the batch was stuck");
/** In place of a reply: the call may run outside the batch once that has committed. */
export const ALONE = "";
const SAVEPOINT = "call";
/** A call that has had to wait this often runs alone, where it gets its turn on a contended row. */
const WAITS_MAX = 16;

export interface BatchedCall extends Call {
  /** With its arguments filled in. */
  readonly route: string;
  /** Whether it has to run elsewhere. A batch then only reserves its outcome. */
  isEvicted: boolean;
  /** Set if it was evicted for another shard, so that a crossing batch can run it (AP-60). */
  remote: RemoteAccess | undefined;
  /** Set if it has left its batch without a reply, and is to run again after this (AP-4). */
  wait: Wait | undefined;
  waitCount: number;
}

/** Why the store has ended a run of a call. */
type Departure = Partial<Pick<BatchedCall, "remote" | "wait">>;

interface AttemptOptions {
  /** A finished attempt, without whose commit this one does not commit. */
  readonly after?: PredictedAttempt | undefined;
  /** Makes it a crossing batch. Earlier batches must have reserved the outcomes of its calls. */
  readonly otherShard?: number;
}

/** An attempt that is committing, and whose result the store lets the next batch read. */
export interface PredictedAttempt {
  readonly attempt: BatchAttempt;
  /** For the option `after` of `transact`. */
  readonly prediction: { readonly hasHeld: boolean | undefined };
}

export class BatchAttempt {
  readonly tx: TransactionContext;
  /**
   * They hold only if the transaction commits. A call has none if it did not fit into the batch (AP-5), or
   * has to wait for its predecessor (AP-23) or for the store (AP-4).
   */
  readonly replies: (string | undefined)[] = [];
  /** The batches whose calls precede those that it runs next, for `Position.mayFollow`. */
  readonly follows: readonly object[];
  isFull = false;
  readonly #environment: Environment;
  readonly #logs: OutcomeLogs;
  /** These two are by route. */
  readonly #outcomes = new Map<string, BatchOutcomes | OwnRowOutcomes>();
  readonly #earlierWindows = new Map<string, OpenWindows>();
  readonly #prediction: PredictedAttempt["prediction"] | undefined;
  readonly #otherShard: number | undefined;
  #time: BatchTime | undefined = undefined;
  #bytes = 0;

  constructor(tx: TransactionContext, logs: OutcomeLogs, { after, otherShard }: AttemptOptions = {}) {
    const before = after?.attempt;
    this.tx = tx;
    this.#prediction = after?.prediction;
    this.follows = before === undefined ? [this.replies] : [this.replies, before.replies];
    this.#environment = logs.environment;
    this.#logs = logs;
    this.#otherShard = otherShard;
    if (before === undefined) return;
    for (const [route, outcomes] of before.#outcomes)
      if (outcomes instanceof BatchOutcomes) this.#earlierWindows.set(route, outcomes.windows);
  }

  /**
   * Runs the calls that it has not seen yet, until it is full.
   *
   * @throws STALLED, STUCK; the errors of the store
   */
  async run(calls: readonly BatchedCall[]): Promise<void> {
    const { replies, tx } = this;
    const environment = this.#environment;
    const { limits, stuck, supervisor } = environment;
    const isCrossing = this.#otherShard !== undefined;
    let hasBegun = false;
    // This marks the transaction as a batch before its first read, which then needs no read index (TX-71).
    clusterInternalsOf(tx)?.insteadOfWaiting(undefined);
    while (replies.length < calls.length && !this.isFull) {
      const call = calls[replies.length]!;
      if (call.position?.mayFollow(this.follows) === false) {
        replies.push(undefined);
        continue;
      }
      const key = call.outcome?.key;
      const outcomes = this.#outcomesOf(call.route);
      const finding = key === undefined ? undefined : outcomes.find(key);
      let reply = finding instanceof Promise ? await finding : finding;
      // The lookup has taken the snapshot in this shard, whose rows the calls are likelier to conflict on.
      if (!hasBegun && isCrossing) clusterInternalsOf(tx)?.readAhead(calls.map(({ remote }) => remote!));
      // The further calls continue in the same turn, or in one that the store or their scope has isolated.
      if (!hasBegun && supervisor !== undefined) await isolate(supervisor);
      hasBegun = true;
      // Otherwise a busy node would read the outcomes, and then have time for only one call.
      if (calls.length > 1) this.#time ??= this.#startTime();
      if (reply === undefined && stuck.has(call)) {
        reply = errorReply(new StuckError(call.name));
        if (key !== undefined) outcomes.add(key, reply);
      } else if (reply === undefined && (isCrossing || !call.isEvicted)) {
        const scope = new CallScope(environment);
        const departure: Departure = {};
        tx.savepoint(SAVEPOINT);
        const end = await this.#runCall(call, scope, departure);
        // The commit may have to read a marker.
        if (isPartitionRoute(call.route)) clusterInternalsOf(tx)?.routeTo(call.route);
        clusterInternalsOf(tx)?.insteadOfWaiting(undefined);
        // TX-70: its reads have failed through no fault of its own, and so will the commit.
        if (end.kind === "evicted" && this.#prediction?.hasHeld === false) {
          this.isFull = true;
          return;
        }
        call.wait = end.kind === "evicted" ? departure.wait : undefined;
        if (!isCrossing && call.wait === undefined) {
          call.isEvicted = end.kind === "evicted" || end.kind === "stalled";
          call.remote = call.isEvicted ? departure.remote : undefined;
        }
        if (end.kind === "stalled") throw STALLED;
        if (end.kind === "stuck") throw STUCK;
        // The reads of a failed call stay in the transaction, so the commit confirms its error too.
        if (end.kind !== "returned") tx.rollbackTo(SAVEPOINT);
        tx.release(SAVEPOINT);
        if (call.wait !== undefined) {
          replies.push(undefined);
          this.isFull = this.#time?.isUsedUp === true;
          continue;
        }
        if (end.kind !== "evicted") {
          reply = end.kind === "returned" ? end.reply : failureReply(call, end.error, environment);
          if (key !== undefined) outcomes.add(key, reply);
          this.#bytes += scope.writtenBytes;
        }
      }
      if (reply === undefined && key !== undefined) outcomes.reserve(key);
      // AP-24: a call whose id has expired is sent again with a new one, so its successors must not run.
      if (reply !== undefined && call.position !== undefined && !mayBeResent(errorCodeOf(reply)))
        call.position.includedIn = replies;
      replies.push(reply ?? ALONE);
      this.#bytes += reply?.length ?? 0;
      this.isFull = this.#bytes >= limits.batchBytesMax || this.#time?.isUsedUp === true;
    }
  }

  /** A crossing batch spends its time waiting for responses, and holds up no other. */
  #startTime(): BatchTime {
    const { limits, runtime, workClock } = this.#environment;
    return new BatchTime(
      runtime,
      workClock,
      this.#otherShard === undefined ? limits.batchMs : limits.stallMs / 2,
    );
  }

  #outcomesOf(route: string): BatchOutcomes | OwnRowOutcomes {
    let outcomes = this.#outcomes.get(route);
    if (outcomes === undefined) {
      outcomes =
        this.#otherShard === undefined
          ? new BatchOutcomes(this.#logs.of(route), this.tx, this.#earlierWindows.get(route))
          : new OwnRowOutcomes(route, this.tx, this.#environment);
      this.#outcomes.set(route, outcomes);
    }
    return outcomes;
  }

  /**
   * AP-4, AP-48: a call that waited for a lock, or used a further shard, would make the whole batch depend on
   * that.
   *
   * @param departure gets the first such reason
   */
  #runCall(call: BatchedCall, scope: CallScope, departure: Departure): Promise<CallEnd> {
    const { tx } = this;
    const cluster = clusterInternalsOf(tx);
    let hasLeft = false;
    cluster?.insteadOfWaiting((wait) => {
      if (!hasLeft && call.waitCount < WAITS_MAX) departure.wait = wait;
      hasLeft = true;
      return scope.evict();
    });
    if (isPartitionRoute(call.route)) {
      const onLeave = (access?: RemoteAccess): never => {
        if (!hasLeft && this.#otherShard === undefined) {
          this.#environment.onEvent({ kind: "crossedShards", name: call.name });
          departure.remote = access;
        }
        hasLeft = true;
        return scope.evict();
      };
      cluster?.routeTo(call.route, onLeave, this.#otherShard);
    }
    return scope.run(call, batchedTransaction(tx, scope, call.name));
  }

  /** Called after the last `run`. */
  finish(): void {
    for (const outcomes of this.#outcomes.values()) outcomes.finish();
  }
}
