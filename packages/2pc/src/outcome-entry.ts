/**
 * The entries of an outcome table, and the results of applying a log record.
 */
import type { AbortReason, Status } from "./status.ts";
import type { ParticipantId, Timestamp, TransactionId } from "./transaction-id.ts";
import type { Vote } from "./vote.ts";

/** The entry of one transaction. */
export type Entry<P, V, R> =
  | {
      readonly state: "prepared";
      readonly id: TransactionId;
      readonly participants: readonly ParticipantId[];
      readonly request: P;
      readonly value: V;
    }
  | {
      readonly state: "committed";
      readonly id: TransactionId;
      readonly value: V;
      /** At home, the participants that have not acknowledged the commit. Empty at other participants. */
      readonly unacknowledged: readonly ParticipantId[];
    }
  | { readonly state: "aborted"; readonly id: TransactionId; readonly reason: AbortReason<R> };

/**
 * An entry that a coordinator has to finish: prepared, or committed at home and not acknowledged by all
 * participants.
 */
export type Unfinished<P, V, R> = Exclude<Entry<P, V, R>, { state: "aborted" }>;

/** Encodes the value of a decision as a number, because a table holds very many of them. */
export interface Packing<V> {
  /** A finite number from which `unpack` restores an equal value; undefined if there is none. */
  pack(value: V): number | undefined;
  unpack(number: number): V;
}

/** What the caller's store must do after a record was applied. */
export type Change<P, V> =
  | { readonly kind: "none" }
  /** Take the locks that the request needs, until it is installed or freed. */
  | { readonly kind: "hold"; readonly request: P; readonly value: V }
  /**
   * Make the request's writes visible and release its locks. At home no `hold` precedes this, because home
   * commits immediately.
   */
  | { readonly kind: "install"; readonly request: P; readonly value: V }
  /** Release the request's locks. */
  | { readonly kind: "free"; readonly request: P };

export interface Applied<P, V, R> {
  /** The status of the transaction after the record, which is returned to the sender. */
  readonly status: Status<V, R>;
  readonly change: Change<P, V>;
}

/**
 * Votes on a request, using only the store's applied state. Called at most once for an id, and never for an
 * expired one.
 *
 * @param votes the merged votes of all other participants, at home. A yes vote merges them with its own
 * value. Undefined at other participants.
 */
export type Certify<P, V, R> = (request: P, id: TransactionId, votes: V | undefined) => Vote<V, R>;

/** The whole table, ordered by id. */
export interface TableSnapshot<P, V, R> {
  readonly floor: Timestamp;
  /** The number of entries, if it is known. */
  readonly size?: number;
  readonly entries: Iterable<Entry<P, V, R>>;
}

/** The whole table as plain data. Equal tables yield equal checkpoints. */
export interface TableCheckpoint<P, V, R> extends TableSnapshot<P, V, R> {
  readonly entries: readonly Entry<P, V, R>[];
}
