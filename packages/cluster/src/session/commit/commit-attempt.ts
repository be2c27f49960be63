/** The state of one transaction's commit, which may send several requests, and why it has failed. */
import type { TransactionId } from "@khonsu/2pc";
import type { OwnClaim } from "../../ports/claim-request.ts";
import type { ClusterState, CommitProgress } from "../cluster-state.ts";
import type { CommitUploads } from "../uploads/commit-uploads.ts";

/** What the earlier attempts of `transact` have taken for this one. */
export interface HeldLocks {
  /** TX-56 */
  readonly claim: OwnClaim | undefined;
  /** The random part of the first id, by which the commit releases an advisory lock (TX-33). */
  readonly lockToken: number | undefined;
}

export class CommitAttempt implements CommitProgress {
  readonly tx: ClusterState;
  readonly claim: OwnClaim | undefined;
  pending: TransactionId | undefined = undefined;
  /** Whether the client has stopped waiting. */
  isAbandoned = false;
  /** Undefined unless the rows exceed a message. */
  uploads: CommitUploads | undefined = undefined;
  /** Whether it took the snapshot only to check `reads.peeked`, so that no write is based on it. */
  isBlind = false;
  /** Whether it may have advanced the snapshot (TX-62). */
  mayHaveAdvanced = false;
  /** Until when it follows keys that are moving, by the runtime's clock. */
  movedDeadline: number | undefined = undefined;
  refusal: CommitProgress["refusal"] = undefined;
  heldMs = 0;
  readonly ignoredKeys: string[] = [];
  #lockToken: number | undefined;

  static begin(tx: ClusterState, held?: HeldLocks): CommitAttempt {
    const attempt = new CommitAttempt(tx, held);
    tx.commitAttempt = attempt;
    return attempt;
  }

  private constructor(tx: ClusterState, held: HeldLocks | undefined) {
    this.tx = tx;
    this.claim = held?.claim;
    this.#lockToken = held?.lockToken;
  }

  /** Whether writes are based on the snapshot. */
  get isAtSnapshot(): boolean {
    return this.tx.snapshot !== undefined && !this.isBlind;
  }

  /**
   * A piece of an upload may be too small for such a record, and a table may have other columns at a later
   * snapshot.
   */
  get sendsPartialRecords(): boolean {
    return this.isAtSnapshot && this.uploads === undefined && !this.mayHaveAdvanced;
  }

  /** The random part of the next id. */
  takeRandom(): number {
    const random = this.claim?.token ?? this.#lockToken ?? this.tx.host.randomId();
    this.#lockToken = undefined;
    return random;
  }
}
