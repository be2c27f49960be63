/**
 * The errors of this package. Each has a stable `code` to compare, indicates whether a retry can help, and
 * carries the details that the caller needs. Inside the shard, a conflict is a `Refusal` and not an error.
 */

import type { TransactionId } from "@khonsu/2pc";
import type { ConflictDetail, ErrorCode } from "@khonsu/core";
import { KhonsuError } from "@khonsu/core/errors";

/** Why the directory rejected a change. A rejected change has no effect. */
export type DirectoryRefusalCode =
  /** The node cannot make the change, or does not know whether it was made. Retryable. */
  | "KHONSU_UNAVAILABLE"
  /** The cluster is not bootstrapped yet. Retryable. */
  | "KHONSU_NOT_FOUNDED"
  /** There is no member with this number. */
  | "KHONSU_MEMBER_UNKNOWN"
  /** The member has left. A node with an empty disk may reuse its number. */
  | "KHONSU_MEMBER_RETIRED"
  /** Another running node has this number. */
  | "KHONSU_NODE_ID_TAKEN"
  /**
   * Fewer members would remain than a shard has replicas. Add a member first, or lower the number of
   * replicas.
   */
  | "KHONSU_TOO_FEW_MEMBERS"
  /** A group would lose its majority of intact replicas. */
  | "KHONSU_MAJORITY_LOST"
  /** The move does not match the group: another move is in progress, or this one is already complete. */
  | "KHONSU_MOVE_REFUSED"
  /** The keys cannot be migrated: another migration is in progress, or the shard does not own them. */
  | "KHONSU_SHIFT_REFUSED"
  /** A value is out of range. */
  | "KHONSU_INVALID_OPTION";

export type ClusterErrorCode =
  /** The codes of the embedded store, for the same errors in a cluster. */
  | ErrorCode
  /** A change of the cluster's members or replicas was rejected. Nothing was changed. */
  | DirectoryRefusalCode
  /** The bytes are not a directory message, or have a different version. The request had no effect. */
  | "KHONSU_DIRECTORY_MALFORMED"
  /** The record of this node's identity cannot be read, or belongs to another node. */
  | "KHONSU_IDENTITY_CORRUPT"
  | "KHONSU_IDENTITY_MISMATCH"
  /** The backup is corrupt or truncated, or the file is not a backup. */
  | "KHONSU_BACKUP_CORRUPT"
  /** The rows of a key are too large for a backup. Spread them over several keys. */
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
   * The data that can be read without a quorum is older than `maxAge`, or than data the session has seen. A
   * read with another `consistency` needs a quorum and has no such limit.
   */
  | "KHONSU_DATA_TOO_OLD"
  /** The transaction's part in one shard exceeds the maximum size of a log entry. Nothing was applied. */
  | "KHONSU_TRANSACTION_TOO_LARGE"
  /** The shard no longer has the uploaded rows of the transaction. Nothing was applied. */
  | "KHONSU_UPLOAD_LOST"
  /** Timestamps have reached their maximum value. */
  | "KHONSU_TIMESTAMP_LIMIT"
  /**
   * An invariant of docs/internals/spec/transactions.md was violated. The replica has to stop, so that
   * replicas do not diverge.
   */
  | "KHONSU_INVARIANT_VIOLATED"
  /** The bytes are not an entry of a shard's log. Nothing was applied. */
  | "KHONSU_ENTRY_MALFORMED"
  /**
   * The bytes are not a shard request or response, or have a different version. The request had no effect.
   */
  | "KHONSU_REQUEST_MALFORMED"
  /** The entry has a newer format or feature version than this node supports. Upgrade this node. */
  | "KHONSU_ENTRY_UNSUPPORTED"
  /** A node runs a release that is too old for this node or client. */
  | "KHONSU_PROTOCOL_VERSION"
  /** The checkpoint is corrupt, truncated or out of order. Fetch it again, or from another replica. */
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
  /** @internal */
  static override readonly errorName: string = "ClusterError";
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

/** The error for a violated invariant, such as "TX-8". */
export function violated(invariant: string, message: string): ClusterError {
  return new ClusterError("KHONSU_INVARIANT_VIOLATED", `${invariant} violated: ${message}`, {
    detail: { invariant },
  });
}
