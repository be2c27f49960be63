/**
 * Tracks a store's open transactions from their begin, on the snapshot of the last commit, to their end.
 *
 * A snapshot is safe once every serializable transaction that may write and was open when the snapshot was
 * taken has ended without making it unsafe. A read-only transaction on a safe snapshot cannot be part of an
 * anomaly, so its reads need no tracking (Ports & Grittner 2012, §4.2).
 */
import type { ReadSet } from "./read-set.ts";
import type { RowReads } from "./row-tracker.ts";
import type { Snapshot, Snapshots } from "./snapshot.ts";
import { BEFORE_ANY, type CommitTimestamp } from "./timestamp.ts";

export type IsolationLevel = "read-committed" | "repeatable-read" | "serializable";

/** The first read of a row. Without a second one or a concurrent commit, it never needs a read set. */
export interface DeferredRead {
  toRowReads(): RowReads;
}

/** An open transaction's isolation state: its level, its snapshot and its read set. */
export class ActiveTransaction<V> {
  /** The transaction's sequence number in its store, starting at 1. */
  declare readonly sequence: number;
  declare readonly level: IsolationLevel;
  declare readonly isReadCommitted: boolean;
  declare readonly isReadOnly: boolean;
  /** The state that the reads see. Under read committed they see newer commits too. */
  declare readonly snapshot: Snapshot<V>;
  /** The timestamp of `snapshot`, which is used again once the transaction has ended. */
  declare readonly snapshotAt: CommitTimestamp;
  /** False if the snapshot is safe, so that reads need no tracking. */
  declare readonly isTracked: boolean;
  /** The reads of keys. Undefined if there are none, or if they are not tracked. */
  declare reads: ReadSet<V> | undefined;
  declare deferredRead: DeferredRead | undefined;
  /** Undefined while there is a `deferredRead`. Use `rowReads` to read it. */
  declare recordedRowReads: RowReads | undefined;
  declare isFinished: boolean;

  constructor(
    sequence: number,
    level: IsolationLevel,
    isReadOnly: boolean,
    snapshot: Snapshot<V>,
    isTracked: boolean,
  ) {
    this.sequence = sequence;
    this.level = level;
    this.isReadCommitted = level === "read-committed";
    this.isReadOnly = isReadOnly;
    this.snapshot = snapshot;
    this.snapshotAt = snapshot.timestamp;
    this.isTracked = isTracked;
    this.reads = undefined;
    this.deferredRead = undefined;
    this.recordedRowReads = undefined;
    this.isFinished = false;
  }

  /** The reads of rows of tables, newest first. Undefined if there are none, or if they are not tracked. */
  get rowReads(): RowReads | undefined {
    if (this.deferredRead !== undefined) {
      this.recordedRowReads = this.deferredRead.toRowReads();
      this.deferredRead = undefined;
    }
    return this.recordedRowReads;
  }

  /** Whether it can be the pivot of a dangerous structure. */
  get isSerializableWriter(): boolean {
    return this.level === "serializable" && !this.isReadOnly;
  }
}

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
  /** The number of open serializable transactions that may write. */
  #writers = 0;
  #deferred: DeferredReaders | undefined = undefined;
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
    const isSafe = isReadOnly && (level !== "serializable" || this.#writers === 0);
    const isCertified = isTracked || !isSafe;
    const snapshot = this.#snapshots.open(this.lastCommit, isCertified);
    const transaction = new ActiveTransaction<V>(++this.#sequence, level, isReadOnly, snapshot, isCertified);
    this.count++;
    if (isCertified) this.trackedCount++;
    if (transaction.isReadCommitted) this.readCommittedCount++;
    else if (transaction.isSerializableWriter) this.#writers++;
    return transaction;
  }

  /**
   * Begins a read-only transaction on a safe snapshot. It takes a snapshot and waits until the writers that
   * are open at that moment have ended; if one of them made the snapshot unsafe, it takes another (Ports &
   * Grittner 2012, §4.3).
   *
   * @param isWanted whether the caller still waits for the transaction.
   * @param onClose called after it has given up a snapshot.
   * @returns undefined once `isWanted` returns false.
   */
  async beginDeferrable(
    isTracked: boolean,
    isWanted: () => boolean,
    onClose: () => void,
  ): Promise<ActiveTransaction<V> | undefined> {
    while (isWanted()) {
      const snapshot = this.#snapshots.open(this.lastCommit, isTracked);
      if (this.#writers > 0) {
        this.#deferred ??= new DeferredReaders();
        await this.#deferred.wait(this.#sequence, this.#writers);
      }
      if (!snapshot.unsafe && isWanted()) {
        const sequence = ++this.#sequence;
        this.count++;
        if (isTracked) this.trackedCount++;
        return new ActiveTransaction<V>(sequence, "serializable", true, snapshot, isTracked);
      }
      this.#snapshots.close(snapshot, isTracked);
      onClose();
    }
    return undefined;
  }

  /** Ends `transaction`, which is open, and closes its snapshot. */
  end(transaction: ActiveTransaction<V>): void {
    transaction.isFinished = true;
    this.count--;
    const { isTracked } = transaction;
    if (isTracked) this.trackedCount--;
    this.#snapshots.close(transaction.snapshot, isTracked);
    if (transaction.isReadCommitted) {
      this.readCommittedCount--;
    } else if (transaction.isSerializableWriter) {
      this.#writers--;
      this.#deferred?.writerEnded(transaction.sequence);
    }
  }

  isOnSafeSnapshot(transaction: ActiveTransaction<V>): boolean {
    const { isTracked, snapshot, snapshotAt } = transaction;
    return !isTracked || (!snapshot.unsafe && !this.mayHaveWriterBefore(transaction, snapshotAt));
  }

  /**
   * False if no serializable transaction other than `transaction` may write and has a snapshot before
   * `timestamp`. The older snapshot may belong to a transaction of another kind, which only costs some work.
   */
  mayHaveWriterBefore(transaction: ActiveTransaction<V>, timestamp: CommitTimestamp): boolean {
    const own = !transaction.isFinished && transaction.isSerializableWriter ? 1 : 0;
    return this.#writers > own && this.#snapshots.oldestCertified!.timestamp < timestamp;
  }
}

interface DeferredReader {
  readonly sequence: number;
  /** How many of its writers are still open. */
  writers: number;
  readonly settle: () => void;
}

/**
 * Read-only transactions that wait for a safe snapshot. Each waits until the writers that were open at its
 * arrival have ended.
 */
class DeferredReaders {
  #waiting: DeferredReader[] = [];

  /** Resolves once this many writers with a sequence number up to `sequence` have ended. */
  wait(sequence: number, writers: number): Promise<void> {
    return new Promise((settle) => this.#waiting.push({ sequence, writers, settle }));
  }

  writerEnded(sequence: number): void {
    if (this.#waiting.length === 0) return;
    for (const reader of this.#waiting)
      if (sequence <= reader.sequence && --reader.writers === 0) reader.settle();
    this.#waiting = this.#waiting.filter(({ writers }) => writers > 0);
  }
}
