/**
 * The log of a `DurableParticipant`, such as a single store. A shard of a cluster has a replicated log
 * instead. `decisionLogSuite` in `@khonsu/2pc/testing` tests an implementation.
 */

export interface DecisionLog<Record> {
  /**
   * Appends records in this order, and resolves once all are durable. A crash before that leaves a prefix of
   * them. After a rejection nothing may be appended.
   */
  append(records: readonly Record[]): Promise<void>;
  /** All records in the order in which they were appended. */
  read(): Promise<readonly Record[]>;
  /** Replaces all records atomically: after a crash the log contains either the old ones or the new ones. */
  replace(records: readonly Record[]): Promise<void>;
  /** Releases files and other resources. A second call does nothing. */
  close(): Promise<void>;
}
