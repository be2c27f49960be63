/**
 * Describes why a commit was rejected, in cases where a retry can succeed. It is a plain object and not an
 * `Error`. Under contention `transact` retries most rejected commits and needs no error for them, and an
 * error that captures a stack trace costs more than a transaction. `toError` makes the error for the caller.
 */
import { type ConflictDetail, KhonsuError } from "../errors.ts";
import type { TrackedKey } from "./row-tracker.ts";

export class CommitConflict {
  readonly code: "KHONSU_WRITE_CONFLICT" | "KHONSU_SERIALIZATION_FAILURE";
  readonly detail: ConflictDetail & { readonly key: string };

  constructor(code: CommitConflict["code"], detail: CommitConflict["detail"]) {
    this.code = code;
    this.detail = detail;
  }

  toError(): KhonsuError {
    const { row } = this.detail;
    const table = JSON.stringify(this.detail.key);
    const key = row === undefined ? table : `the row ${JSON.stringify(row)} of ${table}`;
    const message =
      this.code === "KHONSU_WRITE_CONFLICT"
        ? `Cannot commit: another transaction has committed ${key} concurrently`
        : `Cannot commit: given the read of ${key}, concurrent transactions would not be serializable`;
    return new KhonsuError(this.code, message, { retryable: true, conflicts: [this.detail] });
  }
}

export function writeConflict(key: string, row?: TrackedKey): CommitConflict {
  return new CommitConflict("KHONSU_WRITE_CONFLICT", conflictOn("write-write", key, row));
}

export function conflictOn(
  kind: ConflictDetail["kind"],
  key: string,
  row: TrackedKey | undefined,
): CommitConflict["detail"] {
  return row === undefined ? { kind, key } : { kind, key, row: String(row) };
}
