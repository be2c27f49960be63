/**
 * The status of a transaction at a participant. It is the response to every request, taken after the request
 * was applied: a prepare returns the vote or, if it arrives late, the outcome.
 */
import type { ParticipantId } from "./transaction-id.ts";

/** Why a transaction was aborted. */
export type AbortReason<R> =
  /** A participant voted no. */
  | { readonly kind: "vote"; readonly participant: ParticipantId; readonly reason: R }
  /** A participant refused to certify. */
  | { readonly kind: "refused"; readonly participant: ParticipantId; readonly reason: R }
  /** The id had expired at a participant before it was prepared there. */
  | { readonly kind: "expired"; readonly participant: ParticipantId }
  /** Votes did not arrive in time. */
  | { readonly kind: "timeout" }
  /** The client cancelled. */
  | { readonly kind: "cancelled" }
  /** Recovery found the transaction in doubt, and home did not know it or did not decide. */
  | { readonly kind: "recovery" };

export type Status<V, R> =
  /**
   * The participant has no entry, and the id has not expired. Only an inquiry, or a commit that home cannot
   * decide, gets this response.
   */
  | { readonly kind: "unknown" }
  /** The participant has voted yes, and waits for the outcome. */
  | { readonly kind: "prepared"; readonly value: V }
  | { readonly kind: "committed"; readonly value: V }
  | { readonly kind: "aborted"; readonly reason: AbortReason<R> }
  /**
   * The participant has no entry and will never have one, because the start timestamp is not above the expiry
   * threshold.
   */
  | { readonly kind: "expired" }
  /** The response to a prepare that was refused. Nothing was recorded. */
  | { readonly kind: "refused"; readonly reason: R };

export type StatusKind = Status<unknown, unknown>["kind"];

/** The outcome of a transaction; `expired` if its home has discarded it. */
export type Outcome<V, R> =
  | { readonly kind: "committed"; readonly value: V }
  | { readonly kind: "aborted"; readonly reason: AbortReason<R> }
  | { readonly kind: "expired" };
