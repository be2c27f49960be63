/** Defines and calls conflict resolvers that are functions. */
import type { RecordBatch, Table } from "apache-arrow";
import { toRecordBatch } from "../arrow/batch-input.ts";
import { KhonsuError, type KhonsuErrorOptions } from "../errors.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";

/** A write-write conflict, the argument of a resolver function. */
export interface WriteConflict {
  readonly key: string;
  /** The committed value; undefined if the key is absent. */
  readonly committed: RecordBatch | undefined;
  /** The commit that wrote `committed`; 0 if the key never existed. */
  readonly committedAt: CommitTimestamp;
  /** The rows that this transaction writes, appends or upserts; undefined for a delete. */
  readonly mine: RecordBatch | undefined;
  readonly operation: "write" | "append" | "delete";
}

/**
 * Returns the value to commit, "drop" to discard the write, or "abort" to end the transaction. It must be
 * synchronous and pure.
 */
export type ConflictResolver = (conflict: WriteConflict) => RecordBatch | Table | "drop" | "abort";

/** The class of the error that a failed resolver raises. @internal */
export type ErrorClass = new (
  code: "KHONSU_RESOLVER_FAILED",
  message: string,
  options: KhonsuErrorOptions,
) => Error;

let isRunning = false;

/** Whether a resolver is running. Its transaction must not change until it returns. */
export function isResolverRunning(): boolean {
  return isRunning;
}

/** @throws `KHONSU_RESOLVER_FAILED` if the resolver throws or returns an invalid result. @internal */
export function callResolver(
  resolver: ConflictResolver,
  conflict: WriteConflict,
  Failure: ErrorClass = KhonsuError,
): RecordBatch | "drop" | "abort" {
  const wasRunning = isRunning;
  isRunning = true;
  try {
    const response = resolver(conflict);
    return response === "drop" || response === "abort" ? response : toRecordBatch(response);
  } catch (cause) {
    const key = JSON.stringify(conflict.key);
    throw new Failure(
      "KHONSU_RESOLVER_FAILED",
      `Cannot commit: the conflict resolver of ${key} threw, or returned neither a batch nor "drop" nor "abort"`,
      { cause, conflicts: [{ kind: "write-write", key: conflict.key }] },
    );
  } finally {
    isRunning = wasRunning;
  }
}
