/** The statistics that `db.stats()` returns. */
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
