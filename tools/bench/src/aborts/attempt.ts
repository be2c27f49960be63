/** The record of one attempt of a transaction: what it read and wrote, and how it ended. */
import type { KeyRange } from "@khonsu/core/isolation";

export interface AbortCause {
  readonly code: string;
  /**
   * How a key conflicted.
   * - "busy": another transaction had prepared to commit the key.
   * - "validation": something that a read-only transaction had read was no longer the newest.
   * - "other": the cause was not a key.
   */
  readonly kind: "write-write" | "read-write" | "phantom" | "version" | "busy" | "validation" | "other";
}

export interface Attempt {
  /** The name of the transaction's kind in the workload. */
  readonly kind: string;
  /** The timestamp of the last commit that the attempt sees. */
  snapshot: number;
  readonly reads: Set<string>;
  /** The key ranges that its scans covered. */
  readonly ranges: KeyRange[];
  /** The keys that it wrote, deleted or protected. */
  readonly writes: Set<string>;
  /** When it requested its commit. `sent` and `ended` are positions in one order of events. */
  sent: number;
  /** When it learned its outcome. */
  ended: number;
  /** The timestamp of its commit; undefined unless it committed. */
  committedAt: number | undefined;
  /** The conflict that ended it; undefined if it committed. */
  abortedBy: AbortCause | undefined;
}
