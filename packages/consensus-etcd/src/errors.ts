/**
 * The errors of this package. Each has a stable `code` to compare, and indicates whether the call is
 * retryable. `docs/errors.md` says what to do about each.
 */
import { KhonsuError } from "@khonsu/core/errors";
export type EtcdErrorCode =
  /** An option has an invalid value. The message names it. */
  | "KHONSU_INVALID_OPTION"
  /** No etcd member responded in time. The request may have been executed. Retryable. */
  | "KHONSU_ETCD_UNREACHABLE"
  /** The etcd database has reached its quota. Retryable once space has been freed. */
  | "KHONSU_ETCD_NO_SPACE"
  /** etcd does not know the user, or the user may not access the cluster's keys. */
  | "KHONSU_ETCD_ACCESS_DENIED"
  /** An endpoint belongs to a different etcd cluster than the others. */
  | "KHONSU_ETCD_MISMATCH"
  /** etcd does not accept a request, for example because `--max-request-bytes` is below its default. */
  | "KHONSU_ETCD_REFUSED"
  /** etcd has no log for the group. It was emptied, or the endpoints or the prefix are wrong. Retryable. */
  | "KHONSU_ETCD_LOG_MISSING"
  /** A command may be applied later, once. Retryable. */
  | "KHONSU_OUTCOME_UNKNOWN"
  /** Too many commands are queued. The command was not proposed. Retryable. */
  | "KHONSU_OVERLOADED"
  /** Only the leader can do this. Retryable, at the leader. */
  | "KHONSU_NOT_LEADER"
  /** The learner has not caught up. Retryable. */
  | "KHONSU_LEARNER_BEHIND"
  /** The other replica did not take over leadership in time. Retryable. */
  | "KHONSU_TRANSFER_TARGET_BEHIND"
  /** The replica is closed or has stopped. The call had no effect. */
  | "KHONSU_REPLICA_STOPPED"
  /** The replica was removed from its group. */
  | "KHONSU_REPLICA_RETIRED"
  /**
   * etcd's history differs from the one this replica has applied: it was restored from a backup, or replaced.
   */
  | "KHONSU_LOG_DIVERGED"
  /**
   * An invariant of docs/internals/spec/etcd-log.md was violated. The replica stops, so that replicas do not
   * diverge.
   */
  | "KHONSU_INVARIANT_VIOLATED";

const RETRYABLE: ReadonlySet<EtcdErrorCode> = new Set([
  "KHONSU_ETCD_UNREACHABLE",
  "KHONSU_ETCD_NO_SPACE",
  "KHONSU_ETCD_LOG_MISSING",
  "KHONSU_OUTCOME_UNKNOWN",
  "KHONSU_OVERLOADED",
  "KHONSU_NOT_LEADER",
  "KHONSU_LEARNER_BEHIND",
  "KHONSU_TRANSFER_TARGET_BEHIND",
]);

export class EtcdError extends KhonsuError<EtcdErrorCode> {
  /** @internal */
  static override readonly errorName: string = "EtcdError";
  override readonly name = "EtcdError";

  constructor(code: EtcdErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause, retryable: RETRYABLE.has(code) });
  }
}

/** Checks an invariant, even in production, because a stopped replica is safer than a forked log. */
export function invariant(holds: boolean, id: string, message: string): asserts holds {
  if (!holds) throw new EtcdError("KHONSU_INVARIANT_VIOLATED", `${id} violated: ${message}`);
}
