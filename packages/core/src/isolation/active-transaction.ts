/** An open transaction's isolation state: its level, its snapshot and its read set. */

import type { ReadSet } from "./read-set.ts";
import type { RowReads } from "./row-tracker.ts";
import type { Snapshot } from "./snapshot.ts";
import type { CommitTimestamp } from "./timestamp.ts";

export type IsolationLevel = "read-committed" | "repeatable-read" | "serializable";

/** The first read of a row. Without a second one or a concurrent commit, it never needs a read set. */
export interface DeferredRead {
  toRowReads(): RowReads;
}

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
