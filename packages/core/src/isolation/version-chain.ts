/**
 * The committed versions of one key, newest first (MVCC). An absent key has a chain too while a transaction
 * relies on its absence. Its only version has the timestamp 0 and no value, so that a read of an absent key
 * is a read of a version like any other.
 *
 * Serializable snapshot isolation needs no table of past transactions here. Two numbers per version are all
 * that a later commit needs: `readStamp` summarizes the committed transactions that have read the version
 * (the SIREAD locks of Cahill 2008), and `overwriterOut` the out-conflicts of the transaction that has
 * overwritten it.
 */
import { BEFORE_ANY, type CommitTimestamp } from "./timestamp.ts";

/** The information about a commit that other transactions need. */
export interface CommitMark {
  readonly timestamp: CommitTimestamp;
  /**
   * The earliest commit that has overwritten a read of this transaction; 0 if there is none. Invariant: it is
   * smaller than `timestamp`, and does not change after the commit, because transactions that overwrite its
   * reads later also commit later.
   */
  readonly earliestOut: number;
}

/** The commits that have written rows of a table, which changes in place under one version. */
export interface RowCommits {
  /** The last one that has changed a row. */
  changedAt: CommitTimestamp;
  /** The last one, even if it has only deleted absent rows. */
  writtenAt: CommitTimestamp;
}

/** The fields that reads and commits use come first, so that most of them share one CPU cache line. */
export class Version<V> {
  /** Only `become` changes the timestamp and the value. */
  timestamp: CommitTimestamp;
  /** Undefined if this version deletes the key. */
  value: V | undefined;
  /**
   * The commit that has installed the next version; `overwriterOut` is its `CommitMark.earliestOut`. They are
   * numbers rather than a reference, so that an old version keeps no other object alive. Invariant: 0 exactly
   * as long as this version is the newest.
   */
  overwrittenAt = 0;
  /**
   * The latest stamp of the committed serializable transactions that have read this version; 0 if there is
   * none. The stamp of a transaction is its commit timestamp, or that of its snapshot if it had no writes.
   * Invariant: never decreases.
   */
  readStamp = 0;
  /** The key of the chain. */
  readonly key: string;
  readonly chain: VersionChain<V>;
  overwriterOut = 0;
  rowCommits: RowCommits | undefined = undefined;
  /** Invariant: `older.timestamp < timestamp`. */
  older: Version<V> | undefined;
  newer: Version<V> | undefined = undefined;

  constructor(
    chain: VersionChain<V>,
    timestamp: CommitTimestamp,
    value: V | undefined,
    older: Version<V> | undefined,
  ) {
    this.timestamp = timestamp;
    this.value = value;
    this.key = chain.key;
    this.chain = chain;
    this.older = older;
  }

  /**
   * Turns this version into its successor, which is cheaper than a new object. Invariant: this is the newest
   * version, no open snapshot sees it, and no open transaction has read it.
   */
  become(timestamp: CommitTimestamp, value: V | undefined): void {
    this.timestamp = timestamp;
    this.value = value;
    this.readStamp = 0;
    this.rowCommits = undefined;
  }
}

export class VersionChain<V> {
  readonly key: string;
  /** Set by `VersionStore.install`. */
  newest: Version<V>;
  /**
   * The last commit that has protected the key by `ensure`. It conflicts with other writes as a write does.
   */
  ensuredAt = 0;
  /** The sequence number of the last transaction that began before that commit. */
  ensuredAfter = 0;
  /**
   * The number of open transactions that have read the key as absent, and of parked ones that wait for it.
   */
  pins = 0;
  /**
   * Whether the store has removed the chain. A commit that references it must obtain the key's chain again.
   */
  isForgotten = false;
  /**
   * The snapshot that keeps the chain of an absent key. The store may drop the key when the snapshot closes.
   */
  retireAfter: object | undefined = undefined;
  /** Callbacks that wake the parked transactions waiting for the key. */
  waiters: Set<() => void> | undefined = undefined;

  constructor(key: string) {
    this.key = key;
    this.newest = new Version<V>(this, BEFORE_ANY, undefined, undefined);
  }

  /** The version that a snapshot at `timestamp` sees. */
  visibleAt(timestamp: CommitTimestamp): Version<V> {
    let version = this.newest;
    while (version.timestamp > timestamp) {
      const older = version.older;
      if (older === undefined) throw new Error(`Invariant: a version visible at ${timestamp} was collected`);
      version = older;
    }
    return version;
  }

  /** Removes an old version. Invariant: `version` is not the newest. */
  unlink(version: Version<V>): void {
    const { newer, older } = version;
    if (newer === undefined) throw new Error("Invariant: the newest version is never collected");
    newer.older = older;
    if (older !== undefined) older.newer = newer;
    // A dead version in the old generation would keep the younger versions that it points to from being
    // collected.
    version.newer = undefined;
    version.older = undefined;
  }
}
