/** An open transaction's isolation state: its level, its snapshot and its read set. */

import { ReadSet } from "./read-set.ts";
import type { RowReads } from "./row-tracker.ts";
import type { Snapshot } from "./snapshot.ts";
import type { CommitTimestamp } from "./timestamp.ts";
import type { VersionChain } from "./version-chain.ts";

export type IsolationLevel = "read-committed" | "repeatable-read" | "serializable";

export class ActiveTransaction<V> {
  /** The transaction's sequence number in its store, starting at 1. */
  readonly sequence: number;
  readonly level: IsolationLevel;
  readonly isReadOnly: boolean;
  /** The state that the reads see. Under read committed they see newer commits too. */
  readonly snapshot: Snapshot<V>;
  /** Undefined if the snapshot is safe, so that reads need no tracking. */
  readonly reads: ReadSet<V> | undefined;
  /** The reads of rows of tables, newest first. Undefined if there are none, or if they are not tracked. */
  rowReads: RowReads | undefined = undefined;
  /** Absent keys that the transaction has read. The store keeps their chains until it ends. */
  absentReads: VersionChain<V>[] | undefined = undefined;
  /** Only under read committed: the last commit at the moment at which each key was last read. */
  lastReadAt: Map<string, CommitTimestamp> | undefined = undefined;
  isFinished = false;
  /** Neighbours in `ActiveWriters`. */
  earlier: ActiveTransaction<V> | undefined = undefined;
  later: ActiveTransaction<V> | undefined = undefined;

  constructor(
    sequence: number,
    level: IsolationLevel,
    isReadOnly: boolean,
    snapshot: Snapshot<V>,
    isTracked: boolean,
  ) {
    this.sequence = sequence;
    this.level = level;
    this.isReadOnly = isReadOnly;
    this.snapshot = snapshot;
    this.reads = isTracked ? new ReadSet<V>() : undefined;
  }
}

/** The open serializable transactions that may write, as a linked list in the order in which they began. */
export class ActiveWriters<V> {
  oldest: ActiveTransaction<V> | undefined = undefined;
  newest: ActiveTransaction<V> | undefined = undefined;

  add(transaction: ActiveTransaction<V>): void {
    const newest = this.newest;
    transaction.earlier = newest;
    if (newest === undefined) this.oldest = transaction;
    else newest.later = transaction;
    this.newest = transaction;
  }

  remove(transaction: ActiveTransaction<V>): void {
    const { earlier, later } = transaction;
    if (earlier === undefined) this.oldest = later;
    else earlier.later = later;
    if (later === undefined) this.newest = earlier;
    else later.earlier = earlier;
    transaction.earlier = undefined;
    transaction.later = undefined;
  }
}
