/** The embedded store. Applications open a `Khonsu`, whose `StoreHost` runs their transactions. */

import type { Value } from "../engine/value.ts";
import { KhonsuError } from "../errors.ts";
import { CommitConflict } from "../isolation/commit-conflict.ts";
import type { ActiveTransaction, IsolationLevel } from "../isolation/open-transactions.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { awaitChange, type LiveHost } from "../live/live-host.ts";
import type { LiveOptions, LiveQuery } from "../live/live-options.ts";
import { live } from "../live/live-query.ts";
import { aboveStored } from "../row-api/transaction-internals.ts";
import type { OwnCommit } from "../rules/sequences/counter.ts";
import { Sequences } from "../rules/sequences/sequences.ts";
import { TransactionSequences } from "../rules/sequences/transaction-sequences.ts";
import { TransactionRules } from "../rules/transaction-rules.ts";
import { backoff, type Runtime, systemRuntime } from "../runtime.ts";
import type { Storage } from "../storage/storage.ts";
import { withUniformIndexTypes } from "../storage/uniform-index-types.ts";
import type { AbortScope } from "../transaction/abort-scope.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import { keepDefinitions } from "../transaction/conflict-resolution.ts";
import { Ending } from "../transaction/ending.ts";
import { silence } from "../transaction/operation-queue.ts";
import {
  checkBeginOptions,
  checkIsolation,
  DEFAULT_POLICY,
  mergePolicy,
  NO_OPTIONS,
  onlyReads,
  type TransactionOptions,
  type TransactOptions,
} from "../transaction/options.ts";
import { type Conflict, transact } from "../transaction/transact.ts";
import { type Manager, type TransactionHost, TransactionState } from "../transaction/transaction-state.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import type { Watch, WatchOptions } from "../watch/watcher.ts";
import { addsData } from "./added-data.ts";
import { historyLimitsOf } from "./commit-history.ts";
import { StoreContention } from "./contention.ts";
import { type IndexBuild, indexBuildOf } from "./index-builds.ts";
import { isDevelopment, LeakDetector } from "./leak-detector.ts";
import { type LoadedStore, loadStore } from "./load-store.ts";
import { type LeakReport, OPEN_OPTIONS, type OpenOptions } from "./open-options.ts";
import { Publication } from "./publication.ts";
import { CommitCounters, type Stats } from "./stats.ts";
import { certifyRules, EmbeddedGuards } from "./tables/embedded-guards.ts";
import { EmbeddedTables } from "./tables/embedded-tables.ts";
import { Transaction } from "./transaction.ts";

export class Khonsu implements AsyncDisposable {
  readonly #host: StoreHost;
  readonly #leaks: LeakDetector | undefined;

  /** @internal */
  protected constructor(host: StoreHost, options: OpenOptions) {
    const detects = options.detectLeaks ?? isDevelopment();
    this.#host = host;
    this.#leaks = detects ? new LeakDetector(options.onLeak ?? warnOfLeak) : undefined;
  }

  /**
   * Opens a store, and loads all values of its storage into memory.
   *
   * @example
   * ```ts
   * await using db = await Khonsu.open();
   * await db.transact((tx) => tx.write("greeting", batch));
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`; `KHONSU_STORAGE_CORRUPT`, `KHONSU_STORAGE_FORMAT`,
   *   `KHONSU_STORAGE_FAILED`.
   */
  static async open(options: OpenOptions = {}): Promise<Khonsu> {
    refuseUnknownOptions("open", options, OPEN_OPTIONS);
    const storage = options.storage && withUniformIndexTypes(options.storage);
    const own = storage === options.storage ? options : { ...options, storage };
    return new Khonsu(new StoreHost(own, await loadStore(own)), own);
  }

  /**
   * Begins a transaction that the caller commits or rolls back. `using` rolls it back at the end of the scope
   * unless it has been committed.
   *
   * @example
   * ```ts
   * using tx = db.begin();
   * tx.table("accounts", Account).upsert({ owner: "alice", balance: 100 });
   * await tx.commit();
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`, `KHONSU_STORE_CLOSED`, `KHONSU_STORAGE_FAILED`.
   */
  begin(options: TransactionOptions = NO_OPTIONS): Transaction {
    if (options !== NO_OPTIONS) checkBeginOptions(options);
    return this.#manualHandle(this.#host.start(options, this.#host.admit(options), false, false));
  }

  /**
   * Begins a read-only serializable transaction as soon as there is a safe snapshot. Its reads are not
   * tracked, and its commit cannot fail (Ports & Grittner 2012, §4.3).
   *
   * @example
   * ```ts
   * using tx = await db.beginDeferrable();
   * const accounts = [...tx.table("accounts", Account).rows()];
   * ```
   */
  async beginDeferrable(): Promise<Transaction> {
    return this.#manualHandle(await this.#host.beginDeferrable({}, false));
  }

  #manualHandle(state: TransactionState): Transaction {
    const transaction = new Transaction(state, 0);
    this.#leaks?.watch(transaction, state);
    return transaction;
  }

  /**
   * Runs `body` in a transaction and commits it. After a conflict the body runs again. It may be synchronous
   * or asynchronous, and must have no side effects outside the transaction, because it may run more than
   * once.
   *
   * @example
   * ```ts
   * await db.transact((tx) => {
   *   const accounts = tx.table("accounts", Account);
   *   const balance = accounts.get("alice")?.balance ?? 0;
   *   accounts.upsert({ owner: "alice", balance: balance + 10 });
   * });
   * ```
   * @returns the result of the body, once the transaction is durable.
   * @throws the error of the body, after a rollback; KhonsuError `KHONSU_RETRIES_EXHAUSTED`,
   * `KHONSU_TIMEOUT`, `KHONSU_ABORTED`; errors of `Transaction.commit` that are not conflicts.
   */
  transact<R>(body: (tx: Transaction) => R | Promise<R>, options: TransactOptions = NO_OPTIONS): Promise<R> {
    return transact(this.#host, body, options);
  }

  /**
   * Runs `body` in a read-only transaction, and again whenever a key, row or index range that it has read
   * changes. Each result comes from one snapshot and is durable. The iteration ends when the store closes.
   *
   * @example
   * ```ts
   * const balances = db.live((tx) => tx.table("accounts", Account).get("alice")?.balance);
   * for await (const balance of balances) console.log(balance);
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`; the iteration ends with the error of the body,
   *   `KHONSU_ABORTED` or `KHONSU_STORAGE_FAILED`.
   */
  live<R>(body: (tx: Transaction) => R | Promise<R>, options: LiveOptions = {}): LiveQuery<R> {
    return live(this.#host, body, options);
  }

  /**
   * Iterates over commits in commit order, starting now or after `fromTimestamp`, with one event for each
   * commit.
   *
   * @example
   * ```ts
   * for await (const { timestamp, changes } of db.watch({ prefix: "orders/" })) {
   *   for (const { key, kind } of changes) console.log(timestamp, kind, key);
   * }
   * ```
   * @throws KhonsuError `KHONSU_WATCH_TOO_OLD`, `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`,
   *   `KHONSU_STORE_CLOSED`; the iteration ends with `KHONSU_WATCH_OVERFLOW`, `KHONSU_ABORTED` or
   *   `KHONSU_STORAGE_FAILED`.
   */
  watch(options: WatchOptions = {}): Watch {
    return this.#host.watch(options);
  }

  /**
   * Returns the store's current counters and sizes.
   *
   * @example
   * ```ts
   * const { commits, retries, openTransactions } = db.stats();
   * ```
   */
  stats(): Stats {
    return this.#host.stats();
  }

  /**
   * Rejects new transactions, rolls back open ones, waits for pending commits to reach the storage, and
   * closes the storage. Later calls return the same promise.
   *
   * @example
   * ```ts
   * await db.close();
   * ```
   */
  close(): Promise<void> {
    return this.#host.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function warnOfLeak({ transactionId, begunAt }: LeakReport): void {
  console.warn(`Khonsu: the transaction ${transactionId} was left open, and was rolled back.\n${begunAt}`);
}

const RESERVING: TransactionOptions = { isolation: "repeatable-read" };
const IMMEDIATE_RETRIES = 8;
const BACKOFF_CAP_MS = 50;

/**
 * Begins transactions, executes their commits, and makes them wait after `retry` or a conflict. Certification
 * makes a commit visible to other transactions. The commit is acknowledged once the storage has written it.
 */
export class StoreHost implements TransactionHost, LiveHost<TransactionState, Transaction> {
  readonly manager: Manager;
  readonly name: string;
  readonly runtime: Runtime;
  readonly maxRetries: number;
  /** Set once the store is closed or its storage has failed, after which no transaction can continue. */
  stopped: KhonsuError | undefined = undefined;
  readonly ending = new Ending();
  readonly counters = new CommitCounters();
  /** @internal */
  readonly contention = new StoreContention();
  readonly #isolation: IsolationLevel;
  readonly #policy: ConflictPolicy;
  readonly #storage: Storage | undefined;
  protected readonly publication: Publication;
  hasDefinitions: boolean;
  readonly takesDefinitions: boolean;
  readonly #sequences = new Sequences(false);
  #closing: Promise<void> | undefined = undefined;

  constructor(options: OpenOptions, { manager, hasDefinitions }: LoadedStore) {
    const { isolation = "serializable" } = options;
    this.manager = manager;
    this.hasDefinitions = hasDefinitions;
    this.runtime = options.runtime ?? systemRuntime;
    this.maxRetries = options.maxRetries ?? 100;
    this.name = Math.floor(this.runtime.random() * 2 ** 48).toString(36);
    this.#isolation = isolation;
    this.#policy = mergePolicy(DEFAULT_POLICY, options);
    this.#storage = options.storage;
    this.takesDefinitions = options.storage === undefined || options.storage.takesDefinitions === true;
    this.publication = new Publication({
      storage: options.storage,
      historyLimits: historyLimitsOf(options.watchHistoryCommits),
      lastCommit: manager.lastCommit,
      onFailure: (error) => this.stop(error),
    });
  }

  begin(
    options: TransactOptions,
    isTracked: boolean,
    abort: AbortScope | undefined,
  ): TransactionState | Promise<TransactionState> {
    let policy: ConflictPolicy;
    try {
      if (options.deferrable === true) return this.#beginAbortable(options, isTracked, abort);
      policy = this.admit(options);
    } catch (error) {
      return this.#beginAfter(error, options, isTracked, abort);
    }
    return this.start(options, policy, true, isTracked);
  }

  async #beginAfter(
    error: unknown,
    options: TransactOptions,
    isTracked: boolean,
    abort: AbortScope | undefined,
  ): Promise<TransactionState> {
    const ready = this.whenReady(error);
    if (ready === undefined) throw error;
    await (abort === undefined ? ready : abort.race(ready));
    return this.begin(options, isTracked, abort);
  }

  #beginAbortable(
    options: TransactOptions,
    isTracked: boolean,
    abort: AbortScope | undefined,
  ): Promise<TransactionState> {
    const isWanted = () => abort?.error === undefined;
    const begun = this.beginDeferrable(options, true, isTracked, isWanted);
    if (abort === undefined) return begun;
    // The transaction may begin just as the signal or the timeout cancels the wait.
    begun.then(
      (state) => abort.error !== undefined && state.rollback(abort.error),
      () => {},
    );
    return abort.race(begun);
  }

  handleOf(state: TransactionState): Transaction {
    return new Transaction(state, 0);
  }

  /** Checks that a transaction with these options may begin now, and returns its policy for `start`. */
  admit(options: TransactionOptions): ConflictPolicy {
    if (this.stopped !== undefined) throw this.stopped;
    if (options.isolation !== undefined) checkIsolation(options.isolation ?? this.#isolation);
    return mergePolicy(this.#policy, options);
  }

  /**
   * Begins a transaction that was just admitted.
   *
   * @param isManaged whether `transact` runs the transaction.
   * @param isTracked whether its reads are tracked even on a safe snapshot, so that `retry` can wait for
   *   them.
   */
  start(
    options: TransactionOptions,
    policy: ConflictPolicy,
    isManaged: boolean,
    isTracked: boolean,
  ): TransactionState {
    const level = options.isolation ?? this.#isolation;
    const active = this.manager.transactions.begin(level, onlyReads(options), isTracked);
    if (!isManaged) this.noteAge(active);
    return this.stateOf(active, policy, isManaged);
  }

  newRules(state: TransactionState): TransactionRules {
    const tables = new EmbeddedTables(state);
    const sequences = new TransactionSequences(tables, this.#sequences, this.#reserve, aboveStored);
    return new TransactionRules(tables, new EmbeddedGuards(state, tables), sequences);
  }

  /** It need not wait for the storage, which writes this commit before any that uses the values (TB-20). */
  readonly #reserve: OwnCommit = (body) => {
    for (;;) {
      const state = this.start(RESERVING, this.admit(RESERVING), true, false);
      try {
        const result = body(this.handleOf(state));
        silence(Promise.resolve(this.commit(state)));
        return result;
      } catch (error) {
        state.rollback(undefined);
        // Only another thread can have committed in between.
        if (!(error instanceof CommitConflict)) throw error;
      }
    }
  };

  /** Called for each transaction that may stay open while other code runs. */
  noteAge({ snapshot }: ActiveTransaction<Value>): void {
    snapshot.openedAt ??= this.runtime.now();
  }

  /**
   * A replica may be unable to begin or commit temporarily. The result signals when to retry after `error`.
   */
  whenReady(_error: unknown): Promise<void> | undefined {
    return undefined;
  }

  protected stateOf(
    active: ActiveTransaction<Value>,
    policy: ConflictPolicy,
    isManaged: boolean,
  ): TransactionState {
    return new TransactionState(this, active, policy, isManaged);
  }

  /**
   * Begins a read-only transaction once there is a safe snapshot.
   *
   * @param isWanted whether the caller still waits.
   */
  async beginDeferrable(
    options: TransactionOptions,
    isManaged: boolean,
    isTracked = false,
    isWanted: () => boolean = () => true,
  ): Promise<TransactionState> {
    if (this.stopped !== undefined) throw this.stopped;
    const isWaiting = () => isWanted() && this.stopped === undefined;
    const active = await this.ending.race(this.manager.beginDeferrable(isTracked, isWaiting));
    if (active === undefined)
      throw this.stopped ?? new KhonsuError("KHONSU_ABORTED", "The transaction was aborted");
    this.noteAge(active);
    return new TransactionState(this, active, mergePolicy(this.#policy, options), isManaged);
  }

  commit(state: TransactionState, abort?: AbortScope): CommitTimestamp | Promise<CommitTimestamp> {
    state.checkUsable(0);
    const building =
      this.hasDefinitions && state.hasWholeWrites ? indexBuildOf(state, this.runtime) : undefined;
    return building === undefined ? this.#commitNow(state) : this.#commitAfter(building, state, abort);
  }

  /** Other transactions continue while the new indexes of this one are built (TB-13). */
  async #commitAfter(
    building: IndexBuild,
    state: TransactionState,
    abort: AbortScope | undefined,
  ): Promise<CommitTimestamp> {
    state.status = "committing";
    this.noteAge(state.active);
    try {
      await building(() => this.stopped === undefined && abort?.error === undefined);
      if (abort?.error !== undefined) throw abort.error;
      state.status = "open";
      state.checkUsable(0);
      return this.#commitNow(state);
    } catch (error) {
      if (state.status === "committing" && state.commitTimestamp === undefined) state.status = "open";
      state.rollback(undefined);
      throw error;
    }
  }

  #commitNow(state: TransactionState): CommitTimestamp | Promise<CommitTimestamp> {
    const timestamp = this.#certify(state);
    // A commit without writes waits too: a crash must not undo a commit that an acknowledged transaction has
    // read.
    if (this.publication.isDurable(timestamp)) return committed(state, timestamp);
    return this.#whenDurable(state, timestamp);
  }

  /** A separate method, because its closure would make each commit allocate a context. */
  #whenDurable(state: TransactionState, timestamp: CommitTimestamp): Promise<CommitTimestamp> {
    return this.publication.whenDurable(timestamp).then(() => committed(state, timestamp));
  }

  whenAllDurable(): Promise<void> | undefined {
    const { lastCommit } = this.manager;
    return this.publication.isDurable(lastCommit) ? undefined : this.publication.whenDurable(lastCommit);
  }

  rolledBack(): void {
    this.counters.rollbacks++;
  }

  waitForChange(state: TransactionState, abort: AbortScope | undefined): Promise<void> {
    // On a safe snapshot a read-only transaction tracks no reads. Its body runs once more, tracked, and then
    // waits.
    if (!state.active.isTracked || state.status !== "open") {
      state.rollback(undefined);
      return Promise.resolve();
    }
    return awaitChange(this, state, abort);
  }

  watchReads(state: TransactionState, onChange: () => void): (() => void) | undefined {
    if (state.active.reads === undefined && state.active.rowReads === undefined) return undefined;
    const unpark = this.manager.park(state.active, onChange);
    if (unpark === undefined) onChange();
    const forget = this.ending.listen(onChange);
    return () => {
      forget();
      unpark?.();
    };
  }

  isConflict(error: unknown): boolean {
    return error instanceof CommitConflict || this.whenReady(error) !== undefined;
  }

  toConflict(error: unknown): Conflict {
    return error instanceof CommitConflict ? error.toError() : (error as Conflict);
  }

  /**
   * In each round of attempts at least one of the conflicting transactions commits, so the first retries are
   * immediate. Later ones wait for a random time below a limit that doubles: 1, 2, 4 … ms.
   */
  pauseBefore(retry: number): number {
    if (retry <= IMMEDIATE_RETRIES) return 0;
    return backoff(this.runtime, retry - IMMEDIATE_RETRIES - 1, 1, BACKOFF_CAP_MS, 0);
  }

  noteRetry(): void {
    this.counters.retries++;
  }

  /** @param after as for `Publication.watch` */
  watch(options: WatchOptions, after?: CommitTimestamp): Watch {
    if (this.stopped !== undefined) throw this.stopped;
    return this.publication.watch(options, after);
  }

  stats(): Stats {
    const { manager } = this;
    const oldest = manager.snapshots.oldest;
    return {
      keys: manager.store.size,
      versions: manager.store.size + manager.snapshots.supersededCount,
      openTransactions: manager.transactions.count,
      trackedTransactions: manager.transactions.trackedCount,
      trackedRanges: manager.ranges.size + manager.rows.readSets,
      trackedRows: manager.rows.undoRecords,
      parkedTransactions: manager.parkedCount,
      oldestSnapshotAge: oldest?.openedAt === undefined ? 0 : this.runtime.now() - oldest.openedAt,
      lastCommit: manager.lastCommit,
      durable: this.publication.durable ?? manager.lastCommit,
      watchers: this.publication.watchers,
      ...this.counters,
      conflicts: { ...this.counters.conflicts },
    };
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.stop(new KhonsuError("KHONSU_STORE_CLOSED", "The store is closed"));
    await this.publication.close(this.manager.lastCommit);
    await this.#storage?.close?.();
  }

  /** The synchronous part of a commit. After it the writes are visible, or the transaction is rolled back. */
  #certify(state: TransactionState): CommitTimestamp {
    let written: CommitTimestamp | undefined;
    // This status prevents a conflict resolver, which is user code, from changing the transaction.
    state.status = "committing";
    try {
      if (state.writes.entries.length === 0) this.commitReads(state);
      else {
        if (this.#storage !== undefined) this.#requireRoom(state);
        state.rules?.prepareCommit();
        written = this.commitWrites(state);
      }
    } catch (error) {
      throw this.#refuse(state, error);
    }
    if (written === undefined) this.counters.readOnlyCommits++;
    else this.counters.commits++;
    const timestamp = written ?? state.snapshot;
    state.commitTimestamp = timestamp;
    return timestamp;
  }

  /** Rolls the transaction back, and returns the error for its caller. */
  #refuse(state: TransactionState, error: unknown): unknown {
    this.manager.end(state.active);
    this.counters.refused(error);
    state.status = "rolled back";
    state.runRollbackHooks(0);
    return error instanceof CommitConflict && !state.isManaged ? error.toError() : error;
  }

  protected commitReads(state: TransactionState): void {
    this.manager.commitReadOnly(state.active);
  }

  /** The commit point. Returns undefined if no write was left to install. */
  protected commitWrites(state: TransactionState): CommitTimestamp | undefined {
    const { active, writes } = state;
    if (this.hasDefinitions && this.manager.lastCommit > active.snapshotAt) certifyRules(state);
    const finish = this.hasDefinitions && state.hasWholeWrites ? keepDefinitions : undefined;
    const written = this.manager.commit(active, writes.entries, finish);
    if (written !== undefined) this.publication.committed(written, writes.entries);
    return written;
  }

  /** Rejects a commit that adds data while the storage accepts none. */
  #requireRoom({ writes }: TransactionState): void {
    if (this.#storage?.refusal === undefined) return;
    if (!writes.entries.some(addsData)) return;
    const refusal = this.#storage.refusal();
    if (refusal !== undefined) throw refusal;
  }

  protected stop(error: KhonsuError): void {
    if (this.stopped !== undefined) return;
    this.stopped = error;
    this.ending.end(error);
    if (error.code !== "KHONSU_STORE_CLOSED") this.publication.end(error);
  }
}

function committed(state: TransactionState, timestamp: CommitTimestamp): CommitTimestamp {
  state.status = "committed";
  if (state.commitHooks !== undefined) state.runCommitHooks(timestamp);
  return timestamp;
}
