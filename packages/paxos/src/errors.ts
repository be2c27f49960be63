/**
 * A replica's refusals and errors. A refusal is data in an effect, and the caller decides what to do next. An
 * error stops the replica permanently.
 *
 * Compare `code` rather than the class, because `instanceof` fails across two copies of a package.
 * `docs/errors.md` says what to do about each code.
 */
import type { ReplicaId } from "./replica-id.ts";

export type RefusalCode =
  /** No leader is known, or forwarding is off; `leader` names it if it is known. Retryable. */
  | "KHONSU_NOT_LEADER"
  /** A queue is full. Retryable, after a delay. */
  | "KHONSU_OVERLOADED"
  /**
   * A proposal may or may not be decided later. Retryable with the same client and sequence: it is applied
   * once.
   */
  | "KHONSU_OUTCOME_UNKNOWN"
  /**
   * The sequence is older than the client's window. Not retryable: the replica cannot tell whether the
   * command was applied.
   */
  | "KHONSU_SESSION_EXPIRED"
  /** The command exceeds `batchBytesMax`. Not retryable. */
  | "KHONSU_COMMAND_TOO_LARGE"
  /** The target of a transfer is not a voter, or is the leader itself. Not retryable. */
  | "KHONSU_TRANSFER_TARGET_INVALID"
  /** The target of a transfer has not flushed the tail of the log. Retryable. */
  | "KHONSU_TRANSFER_TARGET_BEHIND"
  /**
   * Another membership change is in progress, or the leader's own first entry is not decided yet. Retryable.
   */
  | "KHONSU_MEMBERSHIP_BUSY"
  /** The change is invalid for the configuration, or some quorums would not intersect. Not retryable. */
  | "KHONSU_MEMBERSHIP_INVALID"
  /** The learner has not caught up. Retryable. */
  | "KHONSU_LEARNER_BEHIND"
  /** The replica is fenced or was removed. Not retryable here. */
  | "KHONSU_REPLICA_STOPPED";

export interface Refusal {
  readonly code: RefusalCode;
  readonly retryable: boolean;
  /** The leader, if it is known. */
  readonly leader: ReplicaId | undefined;
  readonly message: string;
}

export type PaxosErrorCode =
  /** The storage reported a failure, or a necessary read failed. */
  | "KHONSU_STORAGE_FAILED"
  /**
   * The durable state is inconsistent, or the promise is unreadable. The node must rejoin under a new
   * incarnation.
   */
  | "KHONSU_STORAGE_CORRUPT"
  /**
   * The disk belongs to a different replica than the options name, or it is empty although the start mode is
   * `restart`.
   */
  | "KHONSU_IDENTITY_MISMATCH"
  /** Two replicas decided different histories. */
  | "KHONSU_LOG_DIVERGED"
  /**
   * An invariant of `docs/internals/spec/paxos.md` was violated. The cause is a bug in Khonsu or a driver
   * that breaks its contract.
   */
  | "KHONSU_INVARIANT_VIOLATED"
  /** The replica was removed from its group. Only the driver reports this code. */
  | "KHONSU_REPLICA_RETIRED"
  /** An option has an invalid value. */
  | "KHONSU_INVALID_OPTION";

const RETRYABLE: ReadonlySet<RefusalCode> = new Set([
  "KHONSU_NOT_LEADER",
  "KHONSU_OVERLOADED",
  "KHONSU_OUTCOME_UNKNOWN",
  "KHONSU_TRANSFER_TARGET_BEHIND",
  "KHONSU_MEMBERSHIP_BUSY",
  "KHONSU_LEARNER_BEHIND",
]);

export function refusal(code: RefusalCode, message: string, leader: ReplicaId | undefined): Refusal {
  return { code, retryable: RETRYABLE.has(code), leader, message };
}

/** An error that stops a replica. Never retryable. */
export class PaxosError extends Error {
  override readonly name: string = "PaxosError";
  readonly code: PaxosErrorCode;
  readonly retryable = false;

  constructor(code: PaxosErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
  }
}

/** Checks an invariant, even in production, because a stopped node is safer than a forked log. */
export function invariant(holds: boolean, id: string, message: string): asserts holds {
  if (!holds) throw new PaxosError("KHONSU_INVARIANT_VIOLATED", `${id}: ${message}`);
}
