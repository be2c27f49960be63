/**
 * Tracks a store's open transactions from their begin, on the snapshot of the last commit, to their end.
 *
 * A snapshot is safe once every serializable transaction that may write and was open when the snapshot was
 * taken has ended without making it unsafe. A read-only transaction on a safe snapshot cannot be part of an
 * anomaly, so its reads need no tracking (Ports & Grittner 2012, §4.2).
 */
import { ActiveTransaction, ActiveWriters, type IsolationLevel } from "./active-transaction.ts";
import { DeferredReaders } from "./deferred-readers.ts";
import type { Snapshots } from "./snapshot.ts";
import { BEFORE_ANY, type CommitTimestamp } from "./timestamp.ts";

export class OpenTransactions<V> {
  /** The last commit, which new snapshots show. */
  lastCommit: CommitTimestamp = BEFORE_ANY;
  count = 0;
  /** The number of open transactions whose reads are tracked. */
  trackedCount = 0;
  /**
   * The number of open read committed transactions, which may have read versions that are newer than their
   * snapshots.
   */
  readCommittedCount = 0;
  readonly #snapshots: Snapshots<V>;
  readonly #writers = new ActiveWriters<V>();
  readonly #deferred = new DeferredReaders();
  #sequence = 0;

  constructor(snapshots: Snapshots<V>) {
    this.#snapshots = snapshots;
  }

  /** The sequence number of the transaction that began last. */
  get lastSequence(): number {
    return this.#sequence;
  }

  /**
   * @param isTracked whether reads are tracked even if the snapshot is safe; `retry` waits for tracked reads.
   */
  begin(level: IsolationLevel, isReadOnly: boolean, isTracked: boolean): ActiveTransaction<V> {
    const isSafe = isReadOnly && (level !== "serializable" || this.#writers.oldest === undefined);
    const isCertified = isTracked || !isSafe;
    const snapshot = this.#snapshots.open(this.lastCommit, isCertified);
    const transaction = new ActiveTransaction<V>(++this.#sequence, level, isReadOnly, snapshot, isCertified);
    this.count++;
    if (transaction.reads !== undefined) this.trackedCount++;
    if (level === "read-committed") this.readCommittedCount++;
    else if (level === "serializable" && !isReadOnly) this.#writers.add(transaction);
    return transaction;
  }

  /**
   * Begins a read-only transaction on a safe snapshot. It takes a snapshot and waits until the writers that
   * are open at that moment have ended; if one of them made the snapshot unsafe, it takes another (Ports &
   * Grittner 2012, §4.3).
   *
   * @param isWanted whether the caller still waits for the transaction.
   * @returns undefined once `isWanted` returns false.
   */
  async beginDeferrable(
    isTracked: boolean,
    isWanted: () => boolean,
  ): Promise<ActiveTransaction<V> | undefined> {
    while (isWanted()) {
      const snapshot = this.#snapshots.open(this.lastCommit, isTracked);
      if (this.#writers.oldest !== undefined) await this.#deferred.wait(this.#sequence);
      if (!snapshot.unsafe && isWanted()) {
        const sequence = ++this.#sequence;
        this.count++;
        if (isTracked) this.trackedCount++;
        return new ActiveTransaction<V>(sequence, "serializable", true, snapshot, isTracked);
      }
      this.#snapshots.close(snapshot, isTracked);
    }
    return undefined;
  }

  /** Ends `transaction`, which is open, and closes its snapshot. */
  end(transaction: ActiveTransaction<V>): void {
    transaction.isFinished = true;
    this.count--;
    const isTracked = transaction.reads !== undefined;
    if (isTracked) this.trackedCount--;
    this.#snapshots.close(transaction.snapshot, isTracked);
    if (transaction.level === "read-committed") {
      this.readCommittedCount--;
    } else if (transaction.level === "serializable" && !transaction.isReadOnly) {
      this.#writers.remove(transaction);
      this.#deferred.writerEnded(this.#writers.oldest?.sequence);
    }
  }

  isOnSafeSnapshot(transaction: ActiveTransaction<V>): boolean {
    if (transaction.reads === undefined) return true;
    const { oldest } = this.#writers;
    const areEarlierWritersDone =
      oldest === undefined || oldest === transaction || oldest.sequence > transaction.sequence;
    return areEarlierWritersDone && !transaction.snapshot.unsafe;
  }

  /**
   * Whether a serializable transaction other than `transaction` may write and has a snapshot before
   * `timestamp`.
   */
  hasWriterBefore(transaction: ActiveTransaction<V>, timestamp: CommitTimestamp): boolean {
    const { oldest } = this.#writers;
    const other = oldest === transaction ? oldest.later : oldest;
    return other !== undefined && other.snapshot.timestamp < timestamp;
  }
}
