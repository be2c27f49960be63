/**
 * How the rows of tables take part in certification. A table changes in place under one version of its key,
 * and finds its own conflicts. This module knows it only by these interfaces.
 *
 * The tracker keeps what open transactions may still be certified against: the row reads of committed
 * transactions, and the undo logs of tables.
 */
import type { Version } from "./version-chain.ts";

export type TrackedKey = string | number | bigint | boolean;

/** Learns of a commit that has overwritten a read, and returns whether to continue. */
export type OverwriterVisitor = (
  kind: "read-write" | "phantom",
  key: string,
  overwrittenAt: number,
  overwriterOut: number,
  row?: TrackedKey,
) => boolean;

/** What a transaction has read of one table. */
export interface RowReads {
  /** The version of the key that points to the table. */
  readonly version: Version<unknown>;
  /** The transaction's earlier read sets. */
  readonly next: RowReads | undefined;
  readonly size: number;
  /** As in `Version.readStamp`. Set once the transaction has committed. */
  stamp: number;
  /** Returns false as soon as `visit` does. */
  eachOverwriter(visit: OverwriterVisitor): boolean;
  /** Like `eachOverwriter`, for the summarized commits that may have overwritten the reads (RW-19). */
  visitSummary(visit: OverwriterVisitor): boolean;
  /** Calls `wake` within each commit that changes the rows, until the returned function is called. */
  park(wake: () => void): () => void;
}

/** Validated changes of a table's rows. */
export interface RowWrites {
  /** False if they only delete absent rows. */
  readonly hasEffect: boolean;
  overwrites(reads: RowReads): boolean;
  /** Whether a row gets a unique value that a commit after the snapshot has taken from another row. */
  takesFreedValue(snapshot: number): boolean;
  /**
   * @param earliestOut as in `CommitMark`
   * @param tracker given if a snapshot before the commit is open
   */
  apply(timestamp: number, earliestOut: number, tracker: RowTracker | undefined): void;
}

export interface OpenSnapshots {
  /** Ascending. */
  readonly timestamps: readonly number[];
  /** The first snapshot of a transaction whose certification can fail. */
  readonly oldestCertified: number;
  /** Whether a transaction may also have read at any later timestamp. */
  readonly hasReadCommitted: boolean;
}

/** As in `Snapshots`. */
interface SnapshotList {
  readonly oldest: { readonly timestamp: number } | undefined;
  readonly oldestCertified: { readonly timestamp: number } | undefined;
  oldestUnsafe(): number;
  timestamps(): number[];
}

export interface ExpiringLog {
  readonly size: number;
  isQueued: boolean;
  /** Drops the records that a snapshot at this timestamp contains. */
  expire(oldestSnapshot: number): void;
}

/** Values that arrive in commit order, and are dropped from the front. */
class Queue<T> {
  values: T[] = [];
  /** For each value, the last commit when it arrived. */
  times: number[] = [];
  first = 0;

  get size(): number {
    return this.values.length - this.first;
  }

  push(value: T, time: number): void {
    this.values.push(value);
    this.times.push(time);
  }

  remove(value: T): void {
    const at = this.values.lastIndexOf(value);
    this.values.splice(at, 1);
    this.times.splice(at, 1);
  }

  /** Removes the first value if it arrived up to this time. */
  takeUpTo(time: number): T | undefined {
    if (this.first === this.values.length || this.times[this.first]! > time) return undefined;
    const value = this.values[this.first];
    this.values[this.first++] = undefined as T;
    if (this.first >= 64 && 2 * this.first >= this.values.length) {
      this.values = this.values.slice(this.first);
      this.times = this.times.slice(this.first);
      this.first = 0;
    }
    return value;
  }
}

/** Beyond this many rows and ranges, the oldest read sets are reduced to one stamp per table. */
const KEPT_READS_MAX = 65_536;
/** A read set keeps its table in memory, so they are also reduced once this many tables were replaced. */
const REPLACED_TABLES_MAX = 4;

export class RowTracker {
  readonly #snapshots: SnapshotList;
  readonly #transactions: { readonly lastCommit: number; readonly readCommittedCount: number };
  readonly #logs = new Queue<ExpiringLog>();
  readonly #reads = new Queue<RowReads>();
  /** The logs of tables that were replaced or deleted. */
  readonly #replaced = new Queue<ExpiringLog>();
  #readsSize = 0;
  /** The highest stamp of a read set that was dropped early. */
  #summarizedUpTo = 0;

  constructor(
    snapshots: SnapshotList,
    transactions: { readonly lastCommit: number; readonly readCommittedCount: number },
  ) {
    this.#snapshots = snapshots;
    this.#transactions = transactions;
  }

  get isEmpty(): boolean {
    return this.#logs.size === 0 && this.#reads.size === 0 && this.#replaced.size === 0;
  }

  /** The number of undo records in all tables. */
  get undoRecords(): number {
    return this.#logs.values.slice(this.#logs.first).reduce((sum, { size }) => sum + size, 0);
  }

  get readSets(): number {
    return this.#reads.size;
  }

  openSnapshots(): OpenSnapshots {
    return {
      timestamps: this.#snapshots.timestamps(),
      oldestCertified: this.#snapshots.oldestUnsafe(),
      hasReadCommitted: this.#transactions.readCommittedCount > 0,
    };
  }

  expireLater(log: ExpiringLog): void {
    if (log.isQueued) return;
    log.isQueued = true;
    this.#logs.push(log, this.#transactions.lastCommit);
  }

  /** Records that a serializable transaction has committed with these reads. */
  addReads(first: RowReads, stamp: number): void {
    for (let reads: RowReads | undefined = first; reads !== undefined; reads = reads.next) {
      if (reads.version.readStamp < stamp) reads.version.readStamp = stamp;
      reads.stamp = stamp;
      this.#reads.push(reads, this.#transactions.lastCommit);
      this.#readsSize += reads.size;
    }
    while (this.#readsSize > KEPT_READS_MAX) this.#summarizeFirst(Number.POSITIVE_INFINITY);
  }

  /** RW-18: an idle transaction must not keep every table that has come and gone since it began. */
  tableReplaced(log: ExpiringLog): void {
    const replaced = this.#replaced;
    replaced.push(log, this.#transactions.lastCommit);
    if (replaced.size <= REPLACED_TABLES_MAX) return;
    const time = replaced.times[replaced.first]!;
    // A snapshot that still sees the table keeps its log, which grows no more.
    const oldest = replaced.takeUpTo(time)!;
    if (oldest.isQueued) this.#logs.remove(oldest);
    oldest.isQueued = false;
    while (this.#summarizeFirst(time));
  }

  /** Returns false unless the first read set has arrived up to this time. */
  #summarizeFirst(time: number): boolean {
    const dropped = this.#reads.takeUpTo(time);
    if (dropped === undefined) return false;
    this.#readsSize -= dropped.size;
    this.#summarizedUpTo = Math.max(this.#summarizedUpTo, dropped.stamp);
    return true;
  }

  /** Whether a committed transaction with a stamp of at least `stamp` has read what `writes` overwrite. */
  wasReadSince(version: Version<unknown>, writes: RowWrites, stamp: number): boolean {
    if (version.readStamp < stamp) return false;
    if (this.#summarizedUpTo >= stamp) return true;
    const { values, times, first } = this.#reads;
    for (let i = values.length - 1; i >= first && times[i]! >= stamp; i--) {
      const reads = values[i]!;
      if (reads.stamp >= stamp && reads.version === version && writes.overwrites(reads)) return true;
    }
    return false;
  }

  /** Drops what no open transaction needs. */
  expire(): void {
    const { lastCommit } = this.#transactions;
    const oldest = this.#snapshots.oldest?.timestamp ?? lastCommit;
    for (let log = this.#logs.takeUpTo(oldest); log !== undefined; log = this.#logs.takeUpTo(oldest)) {
      log.expire(oldest);
      log.isQueued = false;
      if (log.size > 0) this.expireLater(log);
    }
    while (this.#replaced.takeUpTo(oldest) !== undefined);
    const certified = this.#snapshots.oldestCertified?.timestamp ?? lastCommit;
    for (let old = this.#reads.takeUpTo(certified); old !== undefined; old = this.#reads.takeUpTo(certified))
      this.#readsSize -= old.size;
  }
}
