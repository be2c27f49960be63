/**
 * Tracks a store's open transactions and their snapshots, from the begin of a transaction to its end.
 *
 * A snapshot is safe once every serializable transaction that may write and was open when the snapshot was
 * taken has ended without making it unsafe. A read-only transaction on a safe snapshot cannot be part of an
 * anomaly, so its reads need no tracking (Ports & Grittner 2012, §4.2).
 */
import type { ReadSet } from "./read-set.ts";
import type { RowReads } from "./row-tracker.ts";
import { BEFORE_ANY, type CommitTimestamp } from "./timestamp.ts";
import type { Version, VersionChain } from "./version-chain.ts";
import type { VersionStore } from "./version-store.ts";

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
    else if (isReadOnly && isCertified) snapshot.certifiedReadOnly++;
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
        if (isTracked) snapshot.certifiedReadOnly++;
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
    } else if (transaction.isReadOnly && isTracked) {
      transaction.snapshot.certifiedReadOnly--;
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

export class Snapshot<V> {
  /** It changes only when a closed snapshot is used again. */
  timestamp: CommitTimestamp = BEFORE_ANY;
  /**
   * In milliseconds, by the clock of the store. Reading the clock costs a tenth of a small transaction, so
   * the store sets it only when it needs it.
   */
  openedAt: number | undefined = undefined;
  readers = 0;
  /** The number of readers that will be certified at commit. */
  certified = 0;
  /** How many of those cannot write, and read nothing but this snapshot. */
  certifiedReadOnly = 0;
  /**
   * Whether a read-only transaction on this snapshot could complete a dangerous structure. It can, once a
   * transaction that was open when the snapshot was taken has committed with an out-conflict to a commit in
   * the snapshot (Ports & Grittner 2012, §4.2).
   */
  unsafe = false;
  older: Snapshot<V> | undefined = undefined;
  newer: Snapshot<V> | undefined = undefined;
  /** Neighbours among the snapshots with `certified > 0`. */
  olderCertified: Snapshot<V> | undefined = undefined;
  newerCertified: Snapshot<V> | undefined = undefined;
  /** Overwritten versions. Invariant: this is the newest snapshot that sees them. */
  superseded: Version<V>[] | undefined = undefined;
  /** Absent keys that the store drops once neither this snapshot nor an older one has certified readers. */
  absent: VersionChain<V>[] | undefined = undefined;
}

/**
 * MVCC garbage collection: the open snapshots from oldest to newest, and the old versions that are kept for
 * them. An overwritten version belongs to the newest snapshot that sees it. When that snapshot closes, the
 * version moves to the next older one that sees it, or is removed. So a version is kept exactly as long as an
 * open snapshot sees it.
 *
 * An absent key is kept longer than its readers need it. A transaction whose commit will be certified must
 * detect that a key was inserted and deleted again. The snapshots of such transactions form a second list.
 *
 * The newest snapshot joins the lists only when a later one opens, or when it has to keep something. Most
 * short transactions end before that.
 */
export class Snapshots<V> {
  /** The number of overwritten versions that are kept. */
  supersededCount = 0;
  readonly #store: VersionStore<V>;
  /** It is newer than those in the lists, and open if it has readers. */
  #unlisted = new Snapshot<V>();
  #oldest: Snapshot<V> | undefined = undefined;
  #newest: Snapshot<V> | undefined = undefined;
  #oldestCertified: Snapshot<V> | undefined = undefined;
  #newestCertified: Snapshot<V> | undefined = undefined;
  /** The listed snapshot that closed last. Reusing it saves the write barriers of the lists. */
  #spare: Snapshot<V> | undefined = undefined;

  constructor(store: VersionStore<V>) {
    this.#store = store;
  }

  get oldest(): Snapshot<V> | undefined {
    return this.#oldest ?? (this.#unlisted.readers > 0 ? this.#unlisted : undefined);
  }

  get oldestCertified(): Snapshot<V> | undefined {
    return this.#oldestCertified ?? (this.#unlisted.certified > 0 ? this.#unlisted : undefined);
  }

  /**
   * Like the timestamp of `oldestCertified`, without the read-only transactions whose snapshots have become
   * safe since they began (IS-11). Infinity if there is none.
   */
  oldestUnsafe(): number {
    this.#list();
    let each = this.#oldestCertified;
    while (each !== undefined && !each.unsafe && each.certified === each.certifiedReadOnly)
      each = each.newerCertified;
    return each?.timestamp ?? Number.POSITIVE_INFINITY;
  }

  /** Ascending. */
  timestamps(): number[] {
    const timestamps: number[] = [];
    this.#list();
    for (let each = this.#oldest; each !== undefined; each = each.newer) timestamps.push(each.timestamp);
    return timestamps;
  }

  /** Opens a snapshot at `timestamp`, which no open snapshot exceeds. */
  open(timestamp: CommitTimestamp, isCertified: boolean): Snapshot<V> {
    if (this.#unlisted.readers > 0 && this.#unlisted.timestamp !== timestamp) this.#list();
    const snapshot = this.#unlisted;
    snapshot.timestamp = timestamp;
    snapshot.readers++;
    if (isCertified) snapshot.certified++;
    return snapshot;
  }

  close(snapshot: Snapshot<V>, isCertified: boolean): void {
    const isListed = snapshot !== this.#unlisted;
    if (isCertified && --snapshot.certified === 0 && isListed) this.#removeCertified(snapshot);
    if (--snapshot.readers > 0) return;
    snapshot.openedAt = undefined;
    if (isListed) this.#remove(snapshot);
  }

  /** Whether an open snapshot has one reader, and no other is open. */
  isAlone(snapshot: Snapshot<V>): boolean {
    if (snapshot.readers > 1 || this.oldest !== snapshot) return false;
    return snapshot === this.#unlisted || (snapshot.newer === undefined && this.#unlisted.readers === 0);
  }

  /** Whether no open snapshot sees `version`, which is the newest of its key. */
  isUnseen(version: Version<V>): boolean {
    const newest = this.#unlisted.readers > 0 ? this.#unlisted : this.#newest;
    return newest === undefined || newest.timestamp < version.timestamp;
  }

  /** Called when `version` has just been overwritten. Keeps it as long as a snapshot sees it. */
  supersede(version: Version<V>): void {
    if (this.isUnseen(version)) {
      version.chain.unlink(version);
      return;
    }
    this.#list();
    const newest = this.#newest!;
    this.supersededCount++;
    newest.superseded ??= [];
    newest.superseded.push(version);
  }

  /** Takes back one of `VersionChain.pins`. */
  unpin(chain: VersionChain<V>): void {
    if (--chain.pins === 0 && chain.newest.value === undefined) this.retire(chain);
  }

  /** Drops an absent key once no open transaction needs its chain for certification. */
  retire(chain: VersionChain<V>): void {
    this.#list();
    const newest = this.#newestCertified;
    if (newest === undefined) {
      chain.retireAfter = undefined;
      this.#forget(chain);
    } else if (chain.retireAfter !== newest) {
      chain.retireAfter = newest;
      newest.absent ??= [];
      newest.absent.push(chain);
    }
  }

  /**
   * Called when a transaction commits although the commit at `earliestOut` has overwritten one of its reads.
   * Snapshots that contain that commit become unsafe.
   */
  markUnsafe(earliestOut: number): void {
    this.#list();
    let snapshot = this.#newest;
    while (snapshot !== undefined && snapshot.timestamp >= earliestOut) {
      snapshot.unsafe = true;
      snapshot = snapshot.older;
    }
  }

  /** Adds the newest snapshot to the lists, if it is open. Later readers get another one. */
  #list(): void {
    const snapshot = this.#unlisted;
    if (snapshot.readers === 0) return;
    this.#unlisted = this.#spare ?? new Snapshot<V>();
    this.#spare = undefined;
    const older = this.#newest;
    snapshot.older = older;
    if (older === undefined) this.#oldest = snapshot;
    else older.newer = snapshot;
    this.#newest = snapshot;
    if (snapshot.certified > 0) this.#addCertified(snapshot);
  }

  #remove(snapshot: Snapshot<V>): void {
    const { older, newer } = snapshot;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    snapshot.older = undefined;
    snapshot.newer = undefined;
    if (snapshot.superseded !== undefined) this.#passOnSuperseded(snapshot.superseded, older);
    snapshot.superseded = undefined;
    snapshot.unsafe = false;
    this.#spare = snapshot;
  }

  #addCertified(snapshot: Snapshot<V>): void {
    const newest = this.#newestCertified;
    snapshot.olderCertified = newest;
    if (newest === undefined) this.#oldestCertified = snapshot;
    else newest.newerCertified = snapshot;
    this.#newestCertified = snapshot;
  }

  #removeCertified(snapshot: Snapshot<V>): void {
    const { olderCertified, newerCertified, absent } = snapshot;
    if (olderCertified === undefined) this.#oldestCertified = newerCertified;
    else olderCertified.newerCertified = newerCertified;
    if (newerCertified === undefined) this.#newestCertified = olderCertified;
    else newerCertified.olderCertified = olderCertified;
    snapshot.olderCertified = undefined;
    snapshot.newerCertified = undefined;
    snapshot.absent = undefined;
    if (absent !== undefined) this.#passOnAbsent(snapshot, absent, olderCertified);
  }

  #passOnSuperseded(versions: Version<V>[], older: Snapshot<V> | undefined): void {
    for (const version of versions) {
      if (older !== undefined && older.timestamp >= version.timestamp) {
        older.superseded ??= [];
        older.superseded.push(version);
      } else {
        const { chain } = version;
        this.supersededCount--;
        chain.unlink(version);
        if (chain.retireAfter === undefined) this.#forget(chain);
      }
    }
  }

  #passOnAbsent(from: Snapshot<V>, chains: VersionChain<V>[], older: Snapshot<V> | undefined): void {
    for (const chain of chains) {
      // The key has been retired again, at a newer snapshot, which now keeps the chain.
      if (chain.retireAfter !== from) continue;
      chain.retireAfter = older;
      if (older === undefined) {
        this.#forget(chain);
      } else {
        older.absent ??= [];
        older.absent.push(chain);
      }
    }
  }

  /** Drops `chain` if its key is absent and no snapshot or transaction needs it. */
  #forget(chain: VersionChain<V>): void {
    const newest = chain.newest;
    const isNeeded = newest.value !== undefined || newest.older !== undefined || chain.pins > 0;
    if (isNeeded || chain.isForgotten) return;
    chain.isForgotten = true;
    this.#store.remove(chain);
  }
}
