/**
 * The attempts of one `transact` call. It records how each attempt failed, and begins the next one as
 * `retry-policy.ts` chooses: with an advisory lock or a claim (`locks/`), or with a certified snapshot.
 */
import { KhonsuError, type TransactOptions } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { AbortScope, Conflict, TransactHost } from "@khonsu/core/transactions";
import { ClusterError } from "../errors.ts";
import { type LockResponse, WATCH_TIMEOUT_MS } from "../ports/messages.ts";
import type { Prediction } from "../ports/shard-access.ts";
import type { RowsRead } from "../shard/transaction.ts";
import { backoff, jittered, pause, within } from "../time/pause.ts";
import type { ClusterState } from "./cluster-state.ts";
import { ClusterTransaction } from "./cluster-transaction.ts";
import { CommitAttempt } from "./commit/commit-attempt.ts";
import { commitReadOnly } from "./commit/validate-reads.ts";
import { AdvisoryLockClient } from "./locks/advisory-lock-client.ts";
import { ClaimClient } from "./locks/claim-client.ts";
import { footprintOf, ownShardOf } from "./locks/lock-names.ts";
import { Prefetch, prefetchWithLock, rowsToPrefetch } from "./prefetch.ts";
import { afterFailure, afterWait, NO_FAILURES, nextAttempt, type RetryHistory } from "./retry-policy.ts";
import type { ClusterTransactionOptions, SessionHost } from "./session-host.ts";
import { certifySnapshot } from "./snapshots/certified-snapshot.ts";
import type { TransactionStart } from "./snapshots/transaction-start.ts";

export interface ClusterTransactOptions extends ClusterTransactionOptions, TransactOptions {
  /** A result of `predictCommit`, which the first attempt reads and depends on (TX-70). @internal */
  readonly after?: Prediction | undefined;
  /** After this many milliseconds, an attempt begins without its advisory lock (AP-4). @internal */
  readonly lockWaitMs?: number | undefined;
}

const BACKOFF_CAP_MS = 200;
const MAX_RETRIES_DEFAULT = 100;
/**
 * A transaction that may retry this often yields to others that hold an advisory lock. Yielding counts as an
 * attempt.
 */
const YIELDING_RETRIES_MIN = 10;
/**
 * A transaction whose shards have not responded for this long fails, in milliseconds. One that waits for a
 * change continues, because it may wait for days.
 */
const OUTAGE_MAX_MS = 30_000;
/** After this many failed validations, the reads of a strict reader are certified like those of a writer. */
const VALIDATIONS_MAX = 3;
const YIELDED = "Cannot commit: other transactions hold an advisory lock on the same keys";

export class ClusterAttempts
  implements TransactHost<ClusterState, ClusterTransaction, ClusterTransactOptions>
{
  readonly maxRetries = MAX_RETRIES_DEFAULT;
  protected readonly host: SessionHost;
  #isStrict = true;
  #mayYield = false;
  #wasTooOld = false;
  #history: RetryHistory = NO_FAILURES;
  /** Whether the transaction fails in an outage. Otherwise its timeout decides, or it waits for a change. */
  #endsInOutage = true;
  #begunAt = 0;
  /** When the current series of attempts without a response began. */
  #unavailableSince: number | undefined = undefined;
  #last: ClusterState | undefined = undefined;
  /** That of the first attempt, or of the first one after a wait for a change. */
  #start: TransactionStart | undefined = undefined;
  /** Like `#begunAt`, after the wait for a lock. */
  #bodyBegunAt = 0;
  /** Whether the last attempt has failed a validation of its reads, without reaching a shard's log. */
  #hasFailedValidation = false;
  /** Whether the last attempt has asked for a certified snapshot. */
  #wantedCertification = false;
  #lock: AdvisoryLockClient | undefined = undefined;
  #claim: ClaimClient | undefined = undefined;

  constructor(host: SessionHost) {
    this.host = host;
  }

  get runtime() {
    return this.host.runtime;
  }

  begin(
    options: ClusterTransactOptions,
    hasWaited: boolean,
    abort: AbortScope | undefined,
  ): ClusterState | Promise<ClusterState> {
    this.#endsInOutage = !hasWaited && options.timeout === undefined;
    this.#begunAt = this.#bodyBegunAt = this.runtime.now();
    this.#isStrict = (options.consistency ?? "strict") === "strict";
    if (this.#isStrict && options.deferrable === true)
      return this.#beginDeferrable(options, hasWaited, abort);
    this.#mayYield = (options.maxRetries ?? MAX_RETRIES_DEFAULT) >= YIELDING_RETRIES_MIN;
    try {
      const next = nextAttempt(this.#history, this.#begunAt);
      this.#wantedCertification = next.kind === "certifiedSnapshot";
      switch (next.kind) {
        case "backoff":
          return this.#begin(options);
        case "certifiedSnapshot":
          return this.#beginCertified(next.scope === "reads" ? this.#last!.reads : undefined, options, abort);
        case "advisoryLock":
        case "claim":
          return this.#beginWithLock(next.kind === "claim", options, abort);
      }
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #begin(options: ClusterTransactOptions): ClusterState {
    const certifiesReads = this.#history.failures >= VALIDATIONS_MAX;
    const prediction = this.#last === undefined ? options.after : undefined;
    this.#last = this.host.begin(options, true, {
      needsRecentSnapshot: this.#wasTooOld,
      certifiesReads,
      start: this.#start,
    });
    this.#start = this.#last.start;
    if (prediction !== undefined) this.#last.follow(prediction);
    return this.#last;
  }

  /** A snapshot that includes all earlier commits needs no validation, so the body runs once. */
  async #beginDeferrable(
    options: ClusterTransactOptions,
    hasWaited: boolean,
    abort: AbortScope | undefined,
  ): Promise<ClusterState> {
    const caughtUp = this.host.catchUp();
    await (abort === undefined ? caughtUp : abort.race(caughtUp));
    return this.begin({ ...options, consistency: "snapshot" }, hasWaited, abort);
  }

  async #beginCertified(
    reads: ClusterState["reads"] | undefined,
    options: ClusterTransactOptions,
    abort: AbortScope | undefined,
  ): Promise<ClusterState> {
    this.end();
    const certifying = certifySnapshot(this.host, reads, abort);
    const certified = await (abort === undefined ? certifying : abort.race(certifying));
    const state = this.#begin(options);
    state.certifiedSnapshot = certified;
    state.snapshot = certified?.timestamp;
    return state;
  }

  /** Prefetches the keys and rows of the last attempt concurrently. */
  async #beginWithLock(
    isClaimNext: boolean,
    options: ClusterTransactOptions,
    abort: AbortScope | undefined,
  ): Promise<ClusterState> {
    const former = this.#last!;
    const orAbort = <T>(waiting: Promise<T>) => (abort === undefined ? waiting : abort.race(waiting));
    const rows = rowsToPrefetch(former);
    let response: LockResponse | undefined;
    try {
      // A claim protects only the reads that follow it.
      response = await orAbort(this.#awaitLock(former, isClaimNext ? [] : rows, options.lockWaitMs));
      // The wait for the lock may have made a claim necessary.
      const next = nextAttempt(this.#history, this.runtime.now());
      if (next.kind === "claim") {
        await orAbort(this.#claim!.take(former, next));
        response = undefined;
      }
    } catch (error) {
      this.end();
      throw error;
    }
    const state = this.#begin(options);
    this.#bodyBegunAt = this.runtime.now();
    const keys = [...former.reads.keys()].filter((key) => former.reads.getWhole(key) !== undefined);
    state.prefetch = new Prefetch(state, keys, rows, response?.prefetched);
    return state;
  }

  async #awaitLock(
    former: ClusterState,
    rows: readonly RowsRead[],
    waitMs: number | undefined,
  ): Promise<LockResponse | undefined> {
    this.#lock ??= new AdvisoryLockClient(this.host);
    const lock = this.#lock;
    const taking = lock.take(footprintOf(former), prefetchWithLock(former, rows), ownShardOf(former));
    const giveUp = () => void lock.end();
    const response = await (waitMs === undefined ? taking : within(this.runtime, waitMs, taking, giveUp));
    if (response?.isGranted !== true) await pause(this.runtime, this.#backoff(this.#history.failures));
    return response;
  }

  handleOf(state: ClusterState): ClusterTransaction {
    return new ClusterTransaction(state, 0);
  }

  commit(state: ClusterState, abort: AbortScope | undefined): Promise<CommitTimestamp> {
    if (this.#lock !== undefined) return this.#commitWithLock(state, this.#lock, abort);
    if (!this.#mayYield || this.host.advisoryLocks.isEmpty || !this.#isBlocking(state))
      return this.host.commit(state, abort);
    CommitAttempt.begin(state).refusal = "busy";
    return Promise.reject(new ClusterError("KHONSU_WRITE_CONFLICT", YIELDED, { retryable: true }));
  }

  /** Whether other transactions of this client hold or await an advisory lock on the keys to commit. */
  #isBlocking(state: ClusterState): boolean {
    return state.writes.entries.length > 0 && this.host.advisoryLocks.meets(footprintOf(state));
  }

  async #commitWithLock(
    state: ClusterState,
    lock: AdvisoryLockClient,
    abort: AbortScope | undefined,
  ): Promise<CommitTimestamp> {
    const held = { claim: this.#claim?.current, lockToken: lock.tokenForId() };
    const timestamp = await this.host.commit(state, abort, held);
    this.end();
    return timestamp;
  }

  /**
   * TX-32: the body may have thrown because it read an old snapshot. Rejects if something that it read has
   * changed.
   */
  async confirmFailure(state: ClusterState): Promise<void> {
    try {
      await commitReadOnly(state);
    } catch (error) {
      // If no shard can confirm it, the body's error stands.
      if (error instanceof ClusterError && error.code === "KHONSU_SERIALIZATION_FAILURE") throw error;
    } finally {
      this.host.observe(state.observed);
    }
  }

  /**
   * A transaction with a `consistency` other than "strict" is never retried: another snapshot would fail in
   * the same way.
   */
  isConflict(error: unknown): boolean {
    const isRetried = error instanceof ClusterError && error.retryable && this.#isStrict;
    if (!isRetried || this.#isOutage(error)) {
      this.end();
      return false;
    }
    // An idle shard has an old clock, and its snapshot may be too old for a busy shard.
    if (error.code === "KHONSU_SNAPSHOT_TOO_OLD") this.#wasTooOld = true;
    this.#hasFailedValidation =
      error.code === "KHONSU_SERIALIZATION_FAILURE" && this.#last!.commitAttempt?.refusal === undefined;
    return true;
  }

  /** Whether the attempts have failed for too long solely because of unavailable shards. */
  #isOutage({ code, detail }: ClusterError): boolean {
    // TB-15: recovery also aborts an attempt that waits for an index. The next one finds the index built.
    if (detail.reason === "recovery") return false;
    this.#unavailableSince =
      code === "KHONSU_UNAVAILABLE" ? (this.#unavailableSince ?? this.#begunAt) : undefined;
    if (this.#unavailableSince === undefined || !this.#endsInOutage) return false;
    return this.runtime.now() - this.#unavailableSince >= OUTAGE_MAX_MS;
  }

  toConflict(error: unknown): Conflict {
    this.end();
    return error as ClusterError;
  }

  /** Called when no attempt follows, or only after a change. */
  end(): void {
    this.#claim?.release();
    this.#lock?.end();
  }

  pauseBefore(_retry: number): number {
    const { backoffRound } = nextAttempt(this.#history, this.runtime.now());
    if (backoffRound === 0) return 0;
    this.#lock?.end();
    return this.#backoff(backoffRound);
  }

  #backoff(retry: number): number {
    return backoff(this.runtime, retry, 1, BACKOFF_CAP_MS);
  }

  noteRetry(): void {
    const last = this.#last;
    // A live query begins its attempts without this class.
    if (last === undefined) return;
    const endedAt = this.runtime.now();
    const certification = last.certifiedSnapshot === undefined ? "denied" : "granted";
    this.#history = afterFailure(this.#history, {
      loss: last.commitAttempt?.refusal ?? (this.#hasFailedValidation ? "invalid" : undefined),
      begunAt: this.#begunAt,
      endedAt,
      runMs: endedAt - this.#bodyBegunAt - (last.commitAttempt?.heldMs ?? 0),
      hasWrites: last.writes.entries.length > 0,
      isReadOnly: last.isReadOnly,
      isSerializable: last.isolation === "serializable",
      certification: this.#wantedCertification ? certification : undefined,
      claim: this.#claim?.finishAttempt(),
    });
    if (this.#history.writer !== undefined) this.#claim ??= new ClaimClient(this.host);
  }

  async waitForChange(state: ClusterState, abort: AbortScope | undefined): Promise<void> {
    state.rollback(undefined);
    this.end();
    this.#claim = this.#start = undefined;
    this.#history = afterWait(this.#history);
    if (state.reads.shards().length === 0) {
      throw new KhonsuError("KHONSU_RETRY_WITHOUT_READS", "Cannot wait for a change: nothing was read");
    }
    const changed = this.#change(state);
    await (abort === undefined ? changed : abort.race(changed));
  }

  /**
   * Resolves when something that the transaction has read has changed in any shard. If a shard cannot be
   * reached, it resolves after a pause, so that an outage does not end the transaction. The body then runs
   * again.
   */
  async #change(state: ClusterState): Promise<void> {
    const { shards, runtime } = this.host;
    try {
      if (state.reads.peeked !== undefined && !(await state.arePeeksCurrent())) {
        this.host.observe(state.observed);
        return;
      }
      const validations = Array.from(state.validations(), async ([shard, validation]) => {
        return shards.ask(shard, { kind: "awaitChange", validation }, WATCH_TIMEOUT_MS);
      });
      // Later responses are ignored.
      for (const response of validations) response.catch(() => {});
      const response = await Promise.race(validations);
      if (response.kind === "outdated") this.host.observe(response.clock);
    } catch {
      await pause(runtime, jittered(runtime, BACKOFF_CAP_MS));
    }
  }
}
