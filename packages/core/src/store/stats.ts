/** The statistics that `db.stats()` returns. */

import { isKhonsuError } from "../errors.ts";
import { CommitConflict } from "../isolation/commit-conflict.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";

export interface Stats {
  /**
   * Keys with at least one version. An absent key counts as long as an open transaction relies on its
   * absence.
   */
  readonly keys: number;
  /** Versions in memory: the newest of each key, and older ones that an open snapshot sees. */
  readonly versions: number;
  readonly openTransactions: number;
  /** Open transactions whose reads are tracked. */
  readonly trackedTransactions: number;
  /**
   * Range and row reads of committed transactions, and inserted keys, that the commits of open transactions
   * are checked against.
   */
  readonly trackedRanges: number;
  /** Changes of rows that are kept for open transactions: the records in the undo logs of all tables. */
  readonly trackedRows: number;
  /** Transactions that wait for a change after `retry`. */
  readonly parkedTransactions: number;
  /** Milliseconds since the oldest open snapshot was taken; 0 without an open snapshot. */
  readonly oldestSnapshotAge: number;
  readonly lastCommit: CommitTimestamp;
  /** All commits up to this one are durable. */
  readonly durable: CommitTimestamp;
  readonly watchers: number;
  /** This counter and those below start at 0 when the store is opened. */
  readonly commits: number;
  readonly readOnlyCommits: number;
  readonly rollbacks: number;
  /** How many times `transact` has retried a body after a conflict. */
  readonly retries: number;
  readonly conflicts: ConflictCounts;
}

export interface ConflictCounts {
  readonly writeWrite: number;
  readonly serialization: number;
  readonly version: number;
}

/** The part of `Stats` that counts how transactions have ended. */
export class CommitCounters {
  commits = 0;
  readOnlyCommits = 0;
  rollbacks = 0;
  retries = 0;
  readonly conflicts = { writeWrite: 0, serialization: 0, version: 0 };

  /** Counts a commit that was rejected with `error`. */
  refused(error: unknown): void {
    this.rollbacks++;
    if (error instanceof CommitConflict)
      this.conflicts[error.code === "KHONSU_WRITE_CONFLICT" ? "writeWrite" : "serialization"]++;
    else if (isKhonsuError(error, "KHONSU_VERSION_MISMATCH")) this.conflicts.version++;
  }
}
