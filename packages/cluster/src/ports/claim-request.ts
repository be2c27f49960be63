/** What a client asks of a shard's leader for an attempt of a transaction that keeps conflicting (TX-56). */
import type { TransactionId } from "@khonsu/2pc";
import { BEFORE_ANY, type CommitTimestamp, type KeyRange } from "@khonsu/core/isolation";
import type { RowsRead } from "../shard/transaction.ts";

/** The longest time for which one claim holds back other writers, in milliseconds. */
export const CLAIM_MAX_MS = 30_000;

/** Names a claim in a `busy` refusal, which every release can decode. No transaction has this timestamp. */
export function holderOfClaim(token: number, shard: number): TransactionId {
  return { birth: BEFORE_ANY, random: token, home: shard };
}

export function isClaim({ birth }: TransactionId): boolean {
  return birth === BEFORE_ANY;
}

export interface ClaimRequest {
  /** The random part of the id of the attempt's commit. */
  readonly token: number;
  /** When the transaction first met a conflict. The oldest goes first. */
  readonly since: CommitTimestamp;
  /** The claim ends after this time, unless the commit arrives earlier. 0 ends it now. */
  readonly holdMs: number;
  /** The keys, ranges and rows that no other transaction is to change. */
  readonly keys: readonly string[];
  readonly ranges: readonly KeyRange[];
  readonly rows: readonly RowsRead[];
}

/** What a commit needs of the claim of its own attempt. */
export interface OwnClaim {
  /** The random part of all ids of the commit, by which they pass the claim. */
  readonly token: number;
  /**
   * Requests the claim in the shard of another one that has refused the commit, with no keys if it has none
   * there. A leader lets the commit pass younger claims only if it knows this one, and it may have lost it.
   * Two claimants could otherwise wait for each other.
   *
   * @returns false if that claim has refused the commit before, and so is the older one
   */
  renewAgainst(other: TransactionId): Promise<boolean>;
}

export function releaseOf(token: number): ClaimRequest {
  return { token, since: BEFORE_ANY, holdMs: 0, keys: [], ranges: [], rows: [] };
}
