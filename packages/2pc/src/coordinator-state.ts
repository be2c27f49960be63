/**
 * The states, inputs and effects of a coordinator. `coordinator.ts` has the rules. The home participant is
 * the one whose log decides.
 */
import type { Request } from "./message.ts";
import type { Outcome, Status } from "./status.ts";
import type { ParticipantId, TransactionId } from "./transaction-id.ts";
import type { Merge } from "./vote.ts";

/** The transaction that a coordinator works on. */
export interface Task<P, V> {
  readonly id: TransactionId;
  /**
   * Home and other participants, in ascending order. For a new transaction these are all participants. In a
   * recovery they are the ones that are known to need the outcome.
   */
  readonly participants: readonly ParticipantId[];
  /** The request that each participant certifies. Empty during recovery. */
  readonly requests: ReadonlyMap<ParticipantId, P>;
  readonly merge: Merge<V>;
}

export type CoordinatorState<V, R> =
  /** Waits for the votes of all participants except home. */
  | { readonly phase: "preparing"; readonly votes: ReadonlyMap<ParticipantId, V> }
  /** Has queried home for the outcome and waits for the response. */
  | { readonly phase: "inquiring" }
  /** Waits for home to decide. Home's decision may differ from the `proposal`. */
  | { readonly phase: "deciding"; readonly proposal: Proposal<V, R>; readonly doubted: boolean }
  /** Home has decided. Waits until the participants in `waiting` have applied the outcome. */
  | {
      readonly phase: "completing";
      readonly outcome: Outcome<V, R>;
      readonly waiting: readonly ParticipantId[];
    }
  | { readonly phase: "done" };

export type Proposal<V, R> =
  /**
   * All other participants have voted yes. `votes` has their merged values. Home votes, and commits if its
   * vote is yes.
   */
  | { readonly kind: "vote"; readonly votes: V | undefined }
  /** An abort, or an outcome reported by another participant. */
  | Exclude<Outcome<V, R>, { kind: "expired" }>;

export type CoordinatorInput<V, R> =
  | { readonly kind: "answered"; readonly from: ParticipantId; readonly status: Status<V, R> }
  /** Requests or responses may have been lost, so the coordinator resends its requests. */
  | { readonly kind: "retry" }
  /** The phase has timed out. */
  | { readonly kind: "timedOut" }
  /** The client cancels. It cannot withdraw a decision that has already been proposed. */
  | { readonly kind: "cancelled" };

/** The result reported to the client. */
export type Result<V, R> =
  | Outcome<V, R>
  /**
   * Home has not responded to the proposal, which may still take effect. The outcome is reported later if it
   * becomes known.
   */
  | { readonly kind: "inDoubt" };

export type CoordinatorEffect<P, V, R> =
  /** The request may be lost, duplicated, delayed and reordered. */
  | { readonly kind: "send"; readonly to: ParticipantId; readonly request: Request<P, V, R> }
  /** Reports to the client: once with the outcome, or first with `inDoubt` and later with the outcome. */
  | { readonly kind: "report"; readonly result: Result<V, R> };

export interface CoordinatorStep<P, V, R> {
  readonly state: CoordinatorState<V, R>;
  readonly effects: readonly CoordinatorEffect<P, V, R>[];
}
