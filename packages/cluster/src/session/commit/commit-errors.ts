/** The errors that a failed commit becomes. */
import type { TransactionId } from "@khonsu/2pc";
import { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from "../../errors.ts";
import type { CommitResult } from "../../ports/shard-access.ts";
import type { Refusal } from "../../shard/refusal.ts";
import { uploadLost } from "../uploads/uploader.ts";

export function clockSkew(transactionId: TransactionId): ClusterError {
  const message = "Cannot commit: a clock is wrong, and its timestamps are too far ahead";
  return new ClusterError("KHONSU_CLOCK_SKEW", message, { retryable: true, transactionId });
}

export function refusalIn(result: CommitResult): Refusal | undefined {
  if (result.kind !== "aborted") return undefined;
  const { reason } = result;
  return reason.kind === "vote" || reason.kind === "refused" ? reason.reason : undefined;
}

const CONFLICT_CODES = {
  "write-write": "KHONSU_WRITE_CONFLICT",
  "read-write": "KHONSU_SERIALIZATION_FAILURE",
  phantom: "KHONSU_SERIALIZATION_FAILURE",
  version: "KHONSU_VERSION_MISMATCH",
} as const;

/** Nothing can take effect late if nothing was written, so the transaction may be retried. */
export function unconfirmed(id: TransactionId): ClusterError {
  const message = "Cannot commit: no majority has confirmed what was read";
  return new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true, transactionId: id });
}

export function toError(
  transactionId: TransactionId,
  result: Exclude<CommitResult, { kind: "committed" }>,
): ClusterError {
  if (result.kind === "inDoubt")
    return new ClusterError("KHONSU_IN_DOUBT", "The commit may still take effect", { transactionId });
  if (result.kind === "expired") {
    const message = "Whether the commit took effect is no longer known";
    return new ClusterError("KHONSU_OUTCOME_EXPIRED", message, { transactionId });
  }
  const refused = (code: ClusterErrorCode, why: string, options?: ClusterErrorOptions) =>
    new ClusterError(code, `Cannot commit: ${why}`, { retryable: true, transactionId, ...options });
  const refusal = refusalIn(result);
  switch (refusal?.kind) {
    case undefined: {
      const reason = result.reason.kind;
      return refused("KHONSU_UNAVAILABLE", `${reason}; nothing was applied`, { detail: { reason } });
    }
    case "conflict": {
      const { committedAt, conflict: kind, key } = refusal;
      const retryable = kind !== "version";
      const why = retryable
        ? `was committed meanwhile, at ${committedAt}`
        : "does not have the expected version";
      return refused(CONFLICT_CODES[kind], `${JSON.stringify(key)} ${why}`, {
        retryable,
        conflicts: [{ kind, key }],
      });
    }
    case "busy":
      return refused(
        "KHONSU_WRITE_CONFLICT",
        "another transaction is about to commit keys that this one needs",
      );
    case "snapshot-too-old":
      return refused("KHONSU_SNAPSHOT_TOO_OLD", `the snapshot is below the GC threshold ${refusal.floor}`);
    case "moved":
      return refused("KHONSU_UNAVAILABLE", "some of the keys are moving to another shard");
    case "upload-missing":
      return new ClusterError("KHONSU_UPLOAD_LOST", uploadLost(true).message, {
        retryable: true,
        transactionId,
      });
    case "timestamp-limit":
      return refused("KHONSU_TIMESTAMP_LIMIT", "timestamps have reached their limit", { retryable: false });
    case "unmergeable": {
      const why =
        refusal.code === "KHONSU_STORAGE_FULL"
          ? `the change of ${JSON.stringify(refusal.key)} needs more memory than its shard has free, or the disks of its replicas are full. Nothing was changed. Change fewer rows in a transaction, delete data, or give the nodes more room`
          : `the rows for ${JSON.stringify(refusal.key)} do not fit the committed ones`;
      return refused(refusal.code, why, { retryable: false });
    }
  }
}
