/**
 * The state shared by the transactions of a session: access to the shards, the coordinator, the clock, and
 * the session's position.
 */

import { isKhonsuError, type Runtime, type TransactionOptions } from "@khonsu/core";
import { memoize } from "@khonsu/core/internal";
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import {
  aboveStored,
  type OwnCommit,
  Sequences,
  TransactionRules,
  TransactionSequences,
} from "@khonsu/core/tables";
import {
  type AbortScope,
  checkIsolation,
  DEFAULT_POLICY,
  mergePolicy,
  onlyReads,
} from "@khonsu/core/transactions";
import { ClusterError } from "../errors.ts";
import type { MemoryEstimate, ReadTime } from "../ports/messages.ts";
import type { CommitCoordinator, ShardAccess } from "../ports/shard-access.ts";
import { AdvisoryLockTable } from "../replica/locks/advisory-lock-table.ts";
import { ESTIMATED_BYTES_MIN } from "../replica/memory-estimate.ts";
import type { HybridClock } from "../time/hybrid-clock.ts";
import { type ClusterHost, ClusterState } from "./cluster-state.ts";
import { CommitAttempt, type HeldLocks } from "./commit/commit-attempt.ts";
import { commitWrites } from "./commit/commit-writes.ts";
import { commitReadOnly } from "./commit/validate-reads.ts";
import { readNothing } from "./empty-read.ts";
import { shardsWithKeys } from "./parts.ts";
import { ClusterGuards } from "./rules/cluster-guards.ts";
import type { Transact } from "./rules/ruled-upload.ts";
import { SeenTimes } from "./seen-times.ts";
import { isWithinCertified } from "./snapshots/certified-reads.ts";
import { TransactionStart } from "./snapshots/transaction-start.ts";
import { ClusterTables } from "./tables/cluster-tables.ts";
import { type KnownTables, knownTablesOf } from "./tables/known-tables.ts";

/** The sessions of a client or of a node share their blocks. */
const sequencesOf = memoize((_: ShardAccess) => new Sequences(true));

/** Whether a remote client has a connection to any node. */
export interface ConnectionState {
  readonly isConnected: boolean;
  /** Calls `listener` after each change, until the returned function is called. */
  watch(listener: () => void): () => void;
}

export interface ClusterSessionOptions {
  readonly shards: ShardAccess;
  readonly coordinator: CommitCoordinator;
  readonly clock: HybridClock;
  readonly runtime: Runtime;
  /** Shared by the sessions of a client or of a node. Default: a table for this session alone. @internal */
  readonly advisoryLocks?: AdvisoryLockTable;
  /** Lets live queries report an outage before their requests time out. */
  readonly connection?: ConnectionState;
  /** Set inside a node, which a transaction must not run out of memory (TX-54). @internal */
  readonly hasMemoryFor?: (estimate: MemoryEstimate) => boolean;
}

export interface ClusterTransactionOptions extends TransactionOptions {
  /**
   * With `consistency: "available"`: keys and ranges are read from the newest state of each shard, even if
   * that splits commits (TX-47). @internal
   */
  readonly isRescue?: boolean | undefined;
}

/** How old a snapshot may be when a transaction with `consistency: "snapshot"` takes it, in milliseconds. */
const SNAPSHOT_AGE_MS = 1000;

/** What the earlier attempts of the same `transact` have shown to be necessary. */
export interface AttemptOptions {
  /** Otherwise the snapshot follows the clock of the first shard, which is old if that is idle. */
  readonly needsRecentSnapshot: boolean;
  readonly certifiesReads: boolean;
  /** Default: now. */
  readonly start?: TransactionStart | undefined;
}

const FIRST: AttemptOptions = { needsRecentSnapshot: false, certifiesReads: false };

export class SessionHost implements ClusterHost {
  readonly stopped = undefined;
  readonly shards: ShardAccess;
  readonly coordinator: CommitCoordinator;
  readonly clock: HybridClock;
  readonly runtime: Runtime;
  readonly advisoryLocks: AdvisoryLockTable;
  readonly connection: ConnectionState | undefined;
  /** The largest timestamp that this session has seen. */
  observed = BEFORE_ANY;
  readonly seen = new SeenTimes();
  readonly known: KnownTables;
  readonly transact: Transact;
  readonly #reserve: OwnCommit;
  readonly #name: string;
  readonly #hasMemoryFor: ClusterSessionOptions["hasMemoryFor"];
  #transactions = 0;

  /** @param transact runs a transaction of this session */
  constructor(options: ClusterSessionOptions, transact: Transact) {
    const { shards, coordinator, clock, runtime, advisoryLocks, connection } = options;
    this.connection = connection;
    this.shards = shards;
    this.coordinator = coordinator;
    this.clock = clock;
    this.runtime = runtime;
    this.advisoryLocks = advisoryLocks ?? new AdvisoryLockTable();
    this.#name = this.randomId().toString(36);
    this.#hasMemoryFor = options.hasMemoryFor;
    this.known = knownTablesOf(shards);
    this.transact = transact;
    this.#reserve = (body) => transact(body).catch((error) => Promise.reject(reservationFailure(error)));
  }

  newRules(state: ClusterState): TransactionRules {
    const tables = new ClusterTables(state);
    const sequences = new TransactionSequences(tables, sequencesOf(this.shards), this.#reserve, aboveStored);
    return new TransactionRules(tables, new ClusterGuards(state, tables), sequences);
  }

  checkHeap(heapBytes: number): void {
    if (heapBytes < ESTIMATED_BYTES_MIN || this.#hasMemoryFor?.({ heapBytes, bufferBytes: 0 }) !== false)
      return;
    throw new ClusterError(
      "KHONSU_STORAGE_FULL",
      "Cannot read or change that many rows: it needs more memory than the node has free. Nothing was changed. Use fewer rows in a transaction, or give the nodes more memory",
    );
  }

  /** Below 2^53. */
  randomId(): number {
    return Math.floor(this.runtime.random() * 2 ** 52);
  }

  observe(timestamp: CommitTimestamp): void {
    if (timestamp > this.observed) this.observed = timestamp;
  }

  begin(
    options: ClusterTransactionOptions,
    isManaged: boolean,
    attempt: AttemptOptions = FIRST,
  ): ClusterState {
    const { isolation = "serializable", consistency = "strict", maxAge } = options;
    checkIsolation(isolation);
    const isSnapshot = consistency === "snapshot";
    const beforeStart = this.clock.before(SNAPSHOT_AGE_MS);
    return new ClusterState(this, {
      id: `${this.#name}-${++this.#transactions}`,
      isolation,
      consistency,
      maxAgeMs: maxAge,
      isRescue: options.isRescue === true,
      isReadOnly: onlyReads(options),
      policy: mergePolicy(DEFAULT_POLICY, options),
      observed: this.observed,
      since: isSnapshot || attempt.needsRecentSnapshot ? beforeStart : BEFORE_ANY,
      start: attempt.start ?? new TransactionStart(this.runtime),
      isManaged,
      certifiesReads: attempt.certifiesReads,
    });
  }

  async catchUp(): Promise<void> {
    const time: ReadTime = { kind: "at-least", timestamp: this.observed };
    const shards = shardsWithKeys(this.shards.placement);
    const responses = await Promise.all(shards.map((shard) => readNothing(this.shards, shard, time)));
    if (responses.some(({ kind }) => kind === "moved")) return this.catchUp();
    for (const [i, response] of responses.entries()) {
      if (response.kind !== "read")
        throw new Error(`Invariant: unexpected response ${response.kind} to a read`);
      this.observe(response.at);
      this.clock.merge(response.at);
      this.seen.note(shards[i]!, response.at);
    }
  }

  rolledBack(state: ClusterState): void {
    this.observe(state.observed);
  }

  /** Commits the transaction. It remains open only if its outcome is unknown. */
  async commit(state: ClusterState, abort?: AbortScope, held?: HeldLocks): Promise<CommitTimestamp> {
    state.checkUsable(0);
    state.status = "committing";
    state.localTables = undefined;
    const attempt = CommitAttempt.begin(state, held);
    const certifying = this.#certify(state, attempt);
    try {
      const timestamp = await (abort === undefined ? certifying : abort.race(certifying));
      state.status = "committed";
      state.commitTimestamp = timestamp;
      state.runCommitHooks(timestamp);
      return timestamp;
    } catch (error) {
      if (state.status === "committed") throw error;
      throw this.#failed(state, attempt, error);
    }
  }

  async #certify(state: ClusterState, attempt: CommitAttempt): Promise<CommitTimestamp> {
    try {
      if (state.writes.entries.length === 0 && (!state.isCertified || isWithinCertified(state))) {
        await commitReadOnly(state);
        return state.snapshot ?? state.observed;
      }
      const { timestamp, ignored } = await commitWrites(attempt);
      for (const key of ignored) attempt.ignoredKeys.push(key);
      state.usedLayouts?.noteCommit();
      this.clock.merge(timestamp);
      state.observe(timestamp);
      for (const { key } of state.writes.entries) {
        this.seen.note(this.shards.placement.shardOf(key), timestamp);
      }
      return timestamp;
    } finally {
      this.observe(state.observed);
      if (attempt.uploads !== undefined) await attempt.uploads.drop();
    }
  }

  /**
   * Rolls the transaction back if its outcome is known. A request that was sent without a response may still
   * take effect.
   */
  #failed(state: ClusterState, attempt: CommitAttempt, error: unknown): unknown {
    attempt.isAbandoned = true;
    if (attempt.pending !== undefined && !(error instanceof ClusterError)) {
      const message = "The commit got no response and may still take effect";
      return new ClusterError("KHONSU_IN_DOUBT", message, { transactionId: attempt.pending, cause: error });
    }
    if (isUnknownOutcome(error)) return error;
    state.status = "rolled back";
    state.runRollbackHooks(0);
    return error;
  }
}

/**
 * A lost block only leaves a gap, so the transaction that needs a value is not in doubt, and may run again.
 */
function reservationFailure(cause: unknown): unknown {
  if (!isUnknownOutcome(cause) && !isKhonsuError(cause, "KHONSU_RETRIES_EXHAUSTED")) return cause;
  const message = "Cannot reserve values of a sequence; nothing was applied";
  return new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true, cause });
}

function isUnknownOutcome(error: unknown): boolean {
  return (
    error instanceof ClusterError &&
    (error.code === "KHONSU_IN_DOUBT" || error.code === "KHONSU_OUTCOME_EXPIRED")
  );
}
