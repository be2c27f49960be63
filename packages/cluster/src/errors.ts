/**
 * The errors of this package. Each has a stable `code` to compare, tells whether a retry can help, and
 * carries what the caller needs next. Inside the shard, a conflict is a `Refusal` and not an error.
 */

import type { TransactionId } from "@khonsu/2pc";
import type { ConflictDetail, ErrorCode } from "@khonsu/core";
import { KhonsuError } from "@khonsu/core/errors";
import type { DirectoryRefusalCode } from "./directory/command.ts";

export type ClusterErrorCode =
  /** The codes of the embedded store, for the same errors in a cluster. */
  | ErrorCode
  /** A change of the cluster's members or replicas was refused. Nothing was changed. */
  | DirectoryRefusalCode
  /** The bytes are no message of the directory, or have another version. Nothing was done. */
  | "KHONSU_DIRECTORY_MALFORMED"
  /** The record of this node's identity cannot be read, or belongs to another node. */
  | "KHONSU_IDENTITY_CORRUPT"
  | "KHONSU_IDENTITY_MISMATCH"
  /** The backup is damaged or cut short, or the file is no backup. */
  | "KHONSU_BACKUP_CORRUPT"
  /** The rows of a key are too large for a backup. Divide them over several keys. */
  | "KHONSU_VALUE_TOO_LARGE"
  /** A backup can only be restored into an empty cluster. Nothing was written. */
  | "KHONSU_RESTORE_NOT_EMPTY"
  /** The configured nodes belong to different clusters. */
  | "KHONSU_CLUSTER_MISMATCH"
  /** No replica of a shard could serve in time. Nothing was applied. A retry can help. */
  | "KHONSU_UNAVAILABLE"
  /** The commit may still take effect. `transactionId` identifies it. */
  | "KHONSU_IN_DOUBT"
  /** It is no longer known whether the commit took effect. It will not take effect later. */
  | "KHONSU_OUTCOME_EXPIRED"
  /** The versions of the snapshot are purged. A retry takes a newer snapshot. */
  | "KHONSU_SNAPSHOT_TOO_OLD"
  /**
   * What can be read without a majority is older than `maxAge`, or than what the session has seen. A read
   * with another `consistency` needs a majority and has no such limit.
   */
  | "KHONSU_DATA_TOO_OLD"
  /** The transaction's part in one shard is larger than an entry of the log may be. Nothing was applied. */
  | "KHONSU_TRANSACTION_TOO_LARGE"
  /** The shard no longer has the uploaded rows of the transaction. Nothing was applied. */
  | "KHONSU_UPLOAD_LOST"
  /** Timestamps have reached their largest value. */
  | "KHONSU_TIMESTAMP_LIMIT"
  /**
   * An invariant of docs/internals/spec/transactions.md does not hold. The replica has to stop, so that
   * replicas do not diverge.
   */
  | "KHONSU_INVARIANT_VIOLATED"
  /** The bytes are no entry of a shard's log. Nothing was applied. */
  | "KHONSU_ENTRY_MALFORMED"
  /** The bytes are no request to a shard or answer of one, or have another version. Nothing was done. */
  | "KHONSU_REQUEST_MALFORMED"
  /** The entry has a newer format or newer rules for merging than this version knows. Upgrade this node. */
  | "KHONSU_ENTRY_UNSUPPORTED"
  /** The checkpoint is damaged, cut short or out of order. Fetch it again, or from another replica. */
  | "KHONSU_CHECKPOINT_CORRUPT"
  /**
   * A timestamp is too far ahead of the leader's clock. Correct the clock; `detail.now` is the leader's time.
   */
  | "KHONSU_CLOCK_SKEW";

export interface ClusterErrorOptions {
  readonly cause?: unknown;
  /** Whether the same call can succeed later. Default: false. */
  readonly retryable?: boolean;
  readonly detail?: Readonly<Record<string, string | number>>;
  readonly conflicts?: readonly ConflictDetail[];
  readonly transactionId?: TransactionId;
}

export class ClusterError extends KhonsuError<ClusterErrorCode> {
  override readonly name = "ClusterError";
  readonly detail: Readonly<Record<string, string | number>>;
  /** The transaction whose outcome is in question. */
  readonly transactionId: TransactionId | undefined;

  constructor(code: ClusterErrorCode, message: string, options: ClusterErrorOptions = {}) {
    super(code, message, options);
    this.detail = options.detail ?? {};
    this.transactionId = options.transactionId;
  }
}

/** The error for an invariant, such as "TX-8", that does not hold. */
export function violated(invariant: string, message: string): ClusterError {
  return new ClusterError("KHONSU_INVARIANT_VIOLATED", `${invariant} violated: ${message}`, {
    detail: { invariant },
  });
}
