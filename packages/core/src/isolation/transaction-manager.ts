/**
 * Commits transactions in an MVCC store. A commit certifies the transaction's reads and writes, and then
 * installs its writes as new versions. Both happen in one synchronous step, so commits never interleave.
 *
 * Invariants, numbered as in docs/internals/spec/isolation.md:
 * - IS-1: the timestamps of a key's versions increase.
 * - IS-2: a snapshot never changes.
 * - IS-3: a rejected transaction changes nothing.
 * - IS-6: no dangerous structure commits. `WriteValidation` maintains IS-4 and IS-5, which are about
 *   conflicts between writes.
 */
import { isKhonsuError } from "../errors.ts";
import { CommitConflict } from "./commit-conflict.ts";
import { areReadsCurrent, dangerAsReader, dangerAsWriter, firstOutdatedRead } from "./dangerous-structure.ts";
import { type ActiveTransaction, OpenTransactions, Snapshots } from "./open-transactions.ts";
import { ParkingLot } from "./parking.ts";
import { RangeTracker } from "./range-tracker.ts";
import { type ExpiringLog, RowTracker, type RowWrites } from "./row-tracker.ts";
import { type CommitTimestamp, next, TIMESTAMP_MAX } from "./timestamp.ts";
import { TrackedReads } from "./tracked-reads.ts";
import { type CommitMark, Version, type VersionChain } from "./version-chain.ts";
import type { VersionStore } from "./version-store.ts";
import { protectsKey, type Resolver, type WriteEntry, WriteValidation } from "./write-set.ts";

export class TransactionManager<V, P> {
  readonly store: VersionStore<V>;
  readonly snapshots: Snapshots<V>;
  readonly transactions: OpenTransactions<V>;
  readonly reads: TrackedReads<V>;
  readonly ranges = new RangeTracker();
  readonly rows: RowTracker;
  /** Called when a transaction starts to wait for a change. */
  onPark: (() => void) | undefined = undefined;
  readonly #parking: ParkingLot<V>;
  readonly #validation: WriteValidation<V, P>;
  readonly #logOf: ((value: V | undefined) => ExpiringLog | undefined) | undefined;
  /** The last result of `findTable`, for as long as it is the newest version. */
  #lastTable: Version<V> | undefined = undefined;

  /** @param logOf the undo log of a value that is a table */
  constructor(
    store: VersionStore<V>,
    resolve: Resolver<V, P>,
    logOf?: (value: V | undefined) => ExpiringLog | undefined,
  ) {
    this.#logOf = logOf;
    this.store = store;
    this.snapshots = new Snapshots<V>(store);
    this.transactions = new OpenTransactions<V>(this.snapshots);
    this.reads = new TrackedReads<V>(store, this.transactions);
    this.rows = new RowTracker(this.snapshots, this.transactions);
    this.#parking = new ParkingLot<V>(this.snapshots);
    this.#validation = new WriteValidation<V, P>(store, this.ranges, resolve);
  }

  get lastCommit(): CommitTimestamp {
    return this.transactions.lastCommit;
  }

  get parkedCount(): number {
    return this.#parking.size;
  }

  /** Like `VersionStore.find`. Most transactions use the same table as the one before. */
  findTable(key: string): Version<V> | undefined {
    const last = this.#lastTable;
    if (last !== undefined && last.key === key) return last;
    const newest = this.store.find(key);
    if (newest?.value !== undefined) this.#lastTable = newest;
    return newest;
  }

  /** Installs a value that the storage has loaded. Allowed only before the first transaction. */
  load(key: string, timestamp: CommitTimestamp, value: V): void {
    this.store.install(new Version(this.store.obtain(key), timestamp, value, undefined));
  }

  /** Sets the timestamp of the last commit loaded from storage or from a checkpoint. */
  startAfter(lastCommit: CommitTimestamp): void {
    this.transactions.lastCommit = lastCommit;
  }

  /** See `OpenTransactions.beginDeferrable`. */
  beginDeferrable(isTracked: boolean, isWanted: () => boolean): Promise<ActiveTransaction<V> | undefined> {
    return this.transactions.beginDeferrable(isTracked, isWanted, () => {
      this.ranges.prune(this.snapshots.oldestCertified?.timestamp);
      this.rows.expire();
    });
  }

  /**
   * Starts waiting for a change to the read set of `transaction`. The wait outlasts the transaction.
   *
   * @returns a function that ends the wait; undefined if something has changed already.
   */
  park(transaction: ActiveTransaction<V>, wake: () => void): (() => void) | undefined {
    const isCurrent = areReadsCurrent(transaction, this.ranges);
    const unpark = isCurrent ? this.#parking.park(transaction, wake) : undefined;
    if (unpark !== undefined) this.onPark?.();
    return unpark;
  }

  /**
   * Certifies and ends a transaction without writes.
   *
   * @throws CommitConflict `KHONSU_SERIALIZATION_FAILURE`; the transaction is rolled back.
   */
  commitReadOnly(transaction: ActiveTransaction<V>): void {
    const isAlone = this.transactions.count === 1 && transaction.snapshotAt === this.lastCommit;
    if (!isAlone && transaction.level === "serializable" && !this.transactions.isOnSafeSnapshot(transaction))
      this.#certifyReader(transaction);
    this.end(transaction);
  }

  /**
   * Certifies a transaction and installs its writes. `result` and `isDropped` of each entry report the
   * outcome of the write.
   *
   * @param finish may replace the results of validated writes.
   * @returns the commit timestamp, or undefined if no write was left to install.
   * @throws CommitConflict `KHONSU_WRITE_CONFLICT`, `KHONSU_SERIALIZATION_FAILURE`; KhonsuError
   * `KHONSU_VERSION_MISMATCH`, `KHONSU_TRANSACTION_BUSY` in a resolver; any error of a merge or a resolver.
   * In each case the transaction is rolled back.
   */
  commit(
    transaction: ActiveTransaction<V>,
    writes: readonly WriteEntry<V, P>[],
    finish?: (validated: readonly WriteEntry<V, P>[]) => void,
  ): CommitTimestamp | undefined {
    const { transactions } = this;
    const { lastCommit } = transactions;
    const isSerializable = transaction.level === "serializable";
    let earliestOut = 0;
    try {
      const needsTimestamp = this.#validation.validate(transaction, writes, lastCommit);
      if (!needsTimestamp && this.#commitWithoutTimestamp(transaction, writes)) return undefined;
      finish?.(writes);
      if (isSerializable && lastCommit > transaction.snapshotAt)
        earliestOut = this.#certifyWriter(transaction, writes);
      if (lastCommit >= TIMESTAMP_MAX)
        throw new Error("Invariant: commit timestamps stay below the hard limit");
    } catch (error) {
      throw this.#refuse(transaction, error);
    }
    const timestamp = next(lastCommit);
    if (earliestOut !== 0) this.snapshots.markUnsafe(earliestOut);
    this.end(transaction);
    transactions.lastCommit = timestamp;
    if (isSerializable && transactions.count > 0) this.#leaveStamps(transaction, timestamp);
    this.#installAll(writes, timestamp, earliestOut, true);
    return timestamp;
  }

  /** For writes that change nothing. Returns false if they need a timestamp all the same. */
  #commitWithoutTimestamp(transaction: ActiveTransaction<V>, writes: readonly WriteEntry<V, P>[]): boolean {
    // The deletion of an absent row conflicts with the other open transactions (RW-3).
    if (this.transactions.count > 1 && writes.some(hasRows)) return false;
    this.commitReadOnly(transaction);
    // This commit is ordered between the last commit and the next one.
    for (const entry of writes) this.#recordEnsure(entry, (this.lastCommit + 0.5) as CommitTimestamp);
    return true;
  }

  /**
   * The first half of `commit`, for one of several replicas. The reads on other replicas are unknown, so a
   * serializable transaction that writes must find all its reads current.
   *
   * @throws as `commit`, but the transaction stays open
   */
  certify(
    transaction: ActiveTransaction<V>,
    writes: readonly WriteEntry<V, P>[],
    finish?: (validated: readonly WriteEntry<V, P>[]) => void,
  ): void {
    try {
      if (!this.#validation.validate(transaction, writes, this.lastCommit)) return;
      finish?.(writes);
      const stale = transaction.level === "serializable" && firstOutdatedRead(transaction, this.ranges);
      if (stale) throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", stale);
    } catch (error) {
      throw this.#refusalOf(transaction, error);
    }
  }

  /**
   * The second half: installs writes that some replica has certified.
   *
   * @param timestamp undefined if the writes only protect keys
   * @param keepsUndo false if no open transaction can need the old rows (TH-15)
   */
  install(
    writes: readonly WriteEntry<V, P>[],
    timestamp: CommitTimestamp | undefined,
    keepsUndo = true,
  ): void {
    if (timestamp !== undefined) this.transactions.lastCommit = timestamp;
    this.#installAll(writes, timestamp ?? ((this.lastCommit + 0.5) as CommitTimestamp), 0, keepsUndo);
  }

  #installAll(
    writes: readonly WriteEntry<V, P>[],
    timestamp: CommitTimestamp,
    earliestOut: number,
    keepsUndo: boolean,
  ): void {
    const tracker = keepsUndo && this.snapshots.oldest !== undefined ? this.rows : undefined;
    for (let i = 0; i < writes.length; i++) {
      const entry = writes[i]!;
      if (entry.rows !== undefined) installRows(entry.replaced!, entry.rows, timestamp, earliestOut, tracker);
      else if (!entry.isDropped) this.#install(entry, { timestamp, earliestOut });
      if (entry.isDropped || entry.isEnsured) this.#recordEnsure(entry, timestamp);
    }
  }

  /** Rolls the transaction back, and returns the error for its caller. */
  #refuse(transaction: ActiveTransaction<V>, error: unknown): unknown {
    const refusal = this.#refusalOf(transaction, error);
    this.end(transaction);
    return refusal;
  }

  #refusalOf(transaction: ActiveTransaction<V>, error: unknown): unknown {
    // TB-6: a write that does not fit may come from stale reads, in which case a retry can succeed.
    const isViolation =
      isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED") || isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH");
    const outdated = isViolation ? firstOutdatedRead(transaction, this.ranges) : undefined;
    return outdated === undefined ? error : new CommitConflict("KHONSU_SERIALIZATION_FAILURE", outdated);
  }

  #certifyReader(transaction: ActiveTransaction<V>): void {
    const danger = dangerAsReader(transaction, this.ranges);
    if (danger !== undefined) {
      this.end(transaction);
      throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", danger);
    }
    this.#leaveStamps(transaction, transaction.snapshotAt);
  }

  /** Returns `CommitMark.earliestOut`. */
  #certifyWriter(transaction: ActiveTransaction<V>, writes: readonly WriteEntry<V, P>[]): number {
    if (areReadsCurrent(transaction, this.ranges)) return 0;
    // TB-6: such a write follows a concurrent commit, so the transaction cannot be ordered at its snapshot.
    const outdated =
      takesFreedValue(writes, transaction.snapshotAt) && firstOutdatedRead(transaction, this.ranges);
    if (outdated) throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", outdated);
    const { danger, earliestOut } = dangerAsWriter(transaction, writes, this.ranges, this.rows);
    if (danger !== undefined) throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", danger);
    return earliestOut;
  }

  #install(entry: WriteEntry<V, P>, mark: CommitMark): void {
    // If this transaction was the last to rely on an absent key, the store dropped the key when the
    // transaction ended.
    const known = entry.replaced;
    const isGone = known === undefined || (known.value === undefined && known.chain.isForgotten);
    const old = isGone ? this.store.obtain(entry.key).newest : known;
    if (old.timestamp >= mark.timestamp)
      throw new Error(`Invariant IS-1: versions of a key increase: ${entry.key}`);
    if (old === this.#lastTable) this.#lastTable = undefined;
    const log = this.rows.isEmpty ? undefined : this.#logOf?.(old.value);
    if (log !== undefined) this.rows.tableReplaced(log);
    const isAbsent = entry.result === undefined;
    const isInsert = old.value === undefined && !isAbsent;
    if (isInsert && this.snapshots.oldestCertified !== undefined) {
      this.ranges.recordInsert(entry.key, mark);
    }
    // Readers above read committed see only their snapshots, so without a snapshot no transaction has read
    // `old`.
    if (this.transactions.readCommittedCount === 0 && this.snapshots.isUnseen(old)) {
      old.become(mark.timestamp, entry.result);
    } else {
      const version = new Version<V>(old.chain, mark.timestamp, entry.result, old);
      old.newer = version;
      old.overwrittenAt = mark.timestamp;
      old.overwriterOut = mark.earliestOut;
      this.store.install(version);
      this.snapshots.supersede(old);
    }
    if (isAbsent) this.snapshots.retire(old.chain);
    if (this.#parking.size > 0) this.#parking.wake(entry.key, old.chain);
  }

  #recordEnsure(entry: WriteEntry<V, P>, timestamp: CommitTimestamp): void {
    if (!protectsKey(entry) || this.snapshots.oldestCertified === undefined) return;
    const chain = this.store.obtain(entry.key);
    this.#validation.ensured(chain, timestamp, this.transactions.lastSequence);
    if (chain.newest.value === undefined) this.snapshots.retire(chain);
  }

  /**
   * Stamps the versions that `transaction` has read, so that concurrent writers find these reads at their own
   * commits.
   */
  #leaveStamps(transaction: ActiveTransaction<V>, stamp: CommitTimestamp): void {
    if (!this.transactions.mayHaveWriterBefore(transaction, stamp)) return;
    const { reads, rowReads } = transaction;
    if (rowReads !== undefined) this.rows.addReads(rowReads, stamp);
    if (reads === undefined) return;
    const { versions } = reads;
    for (let i = 0; i < versions.length; i++) {
      const version = versions[i]!;
      if (version.readStamp < stamp) version.readStamp = stamp;
    }
    for (const range of reads.ranges ?? []) this.ranges.recordRead(range, stamp);
  }

  /** Ends a transaction. It installs nothing, and a second call does nothing. */
  end(transaction: ActiveTransaction<V>): void {
    if (transaction.isFinished) return;
    // The trackers keep only what was committed after an open snapshot.
    if (transaction.snapshotAt < this.transactions.lastCommit) this.#endOvertaken(transaction);
    else this.transactions.end(transaction);
    if (transaction.reads?.absent !== undefined) this.#unpin(transaction.reads.absent);
  }

  #endOvertaken(transaction: ActiveTransaction<V>): void {
    const { snapshots } = this;
    const mayPrune = this.ranges.size > 0 && snapshots.oldestCertified === transaction.snapshot;
    this.transactions.end(transaction);
    if (mayPrune) this.ranges.prune(snapshots.oldestCertified?.timestamp);
    if (!this.rows.isEmpty) this.rows.expire();
  }

  #unpin(absent: readonly VersionChain<V>[]): void {
    for (const chain of absent) this.snapshots.unpin(chain);
  }
}

function installRows<V>(
  version: Version<V>,
  rows: RowWrites,
  timestamp: CommitTimestamp,
  earliestOut: number,
  tracker: RowTracker | undefined,
): void {
  rows.apply(timestamp, earliestOut, tracker);
  version.rowCommits ??= { changedAt: version.timestamp, writtenAt: timestamp };
  version.rowCommits.writtenAt = timestamp;
  if (rows.hasEffect) version.rowCommits.changedAt = timestamp;
}

function hasRows<V, P>({ rows }: WriteEntry<V, P>): boolean {
  return rows !== undefined;
}

function takesFreedValue<V, P>(writes: readonly WriteEntry<V, P>[], snapshot: number): boolean {
  return writes.some(({ rows }) => rows?.takesFreedValue(snapshot));
}
