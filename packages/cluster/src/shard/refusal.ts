/** Why a shard refuses a transaction, with the details that the client needs for its next attempt. */
import type { TransactionId } from "@khonsu/2pc";
import type { ErrorCode } from "@khonsu/core";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";

export type Refusal =
  /** A key that was read or is to be written has a newer version. A retry helps. */
  | {
      readonly kind: "conflict";
      readonly conflict: "write-write" | "read-write" | "phantom" | "version";
      readonly key: string;
      /** The newest committed version of the key. */
      readonly committedAt: CommitTimestamp;
      /** The clock of the shard, for the snapshot of the next attempt. */
      readonly clock: CommitTimestamp;
    }
  /**
   * Another prepared transaction holds the key. A retry helps once that transaction is decided, which any
   * client can force.
   */
  | { readonly kind: "busy"; readonly key: string | KeyRange; readonly holder: TransactionId }
  /** The versions of the snapshot are purged. */
  | { readonly kind: "snapshot-too-old"; readonly floor: CommitTimestamp }
  /**
   * Some of the keys belong to another shard now, or are about to (SH-1). The client repartitions the
   * transaction.
   */
  | { readonly kind: "moved" }
  /** A piece of an upload is not in the shard. A retry has to upload the rows again. */
  | { readonly kind: "upload-missing" }
  /** The commit timestamp would be above the maximum. */
  | { readonly kind: "timestamp-limit" }
  /**
   * The rows to merge do not match the committed ones, cannot be read, or need too much memory. Only the
   * code is recorded, because messages may change.
   */
  | {
      readonly kind: "unmergeable";
      readonly key: string;
      readonly code: ErrorCode;
      /** The index of a violated constraint, for a client that supports tables. */
      readonly index?: string | undefined;
      readonly value?: string | undefined;
    };
