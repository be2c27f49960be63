/**
 * Requests to a participant. All except the inquiry are log records: the participant appends them to its log
 * and responds once they are applied. Any request may be lost, duplicated or reordered, and can be resent.
 */
import type { Outcome } from "./status.ts";
import type { ParticipantId, Timestamp, TransactionId } from "./transaction-id.ts";

export type Request<P, V, R> =
  /** Phase one: asks a participant other than home to certify the request and take the locks it needs. */
  | {
      readonly kind: "prepare";
      readonly id: TransactionId;
      /** All participants, home included, in ascending order. */
      readonly participants: readonly ParticipantId[];
      readonly request: P;
    }
  /**
   * Asks home to certify the request and to decide immediately: a yes commits. Home votes last. If it is the
   * only participant, this is the only request of the transaction.
   */
  | {
      readonly kind: "commit";
      readonly id: TransactionId;
      /** All participants, home included, in ascending order. */
      readonly participants: readonly ParticipantId[];
      readonly request: P;
      /** The merged votes of all other participants, which are prepared; undefined if there are none. */
      readonly votes: V | undefined;
    }
  /**
   * At home: abort unless there is an outcome already. At other participants: apply the outcome, which was
   * read from home's applied state (TP-6). Home never gets `expired`, which releases the locks that another
   * participant still holds.
   */
  | { readonly kind: "decide"; readonly id: TransactionId; readonly outcome: Outcome<V, R> }
  /**
   * Notifies home that these participants have applied the commit, so that home need not keep it for them.
   */
  | {
      readonly kind: "acknowledge";
      readonly id: TransactionId;
      readonly participants: readonly ParticipantId[];
    }
  /** Queries the status. It is served from applied state after a read index, without a log record. */
  | { readonly kind: "inquire"; readonly id: TransactionId };

/** A record in a participant's log. */
export type LogRecord<P, V, R> =
  | Exclude<Request<P, V, R>, { kind: "inquire" }>
  /**
   * The participant may discard outcomes of transactions with a start timestamp up to `floor`. A threshold
   * lower than the current one has no effect.
   */
  | { readonly kind: "floor"; readonly floor: Timestamp };

/** A log record about one transaction. */
export type TransactionRecord<P, V, R> = Exclude<LogRecord<P, V, R>, { kind: "floor" }>;
