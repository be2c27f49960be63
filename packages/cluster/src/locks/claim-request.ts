/** What a client asks of a shard's leader for an attempt of a transaction that keeps conflicting (TX-56). */
import type { TransactionId } from "@khonsu/2pc";
import { BEFORE_ANY, type CommitTimestamp, type KeyRange } from "@khonsu/core/isolation";
import type { RowsRead } from "../shard/transaction.ts";

/** The longest time for which one claim holds back other writers, in milliseconds. */
export const CLAIM_MAX_MS = 30_000;

/** The holder in a refusal by a claim. No transaction has its timestamp, and every release can decode it. */
export const CLAIM_HOLDER: TransactionId = { birth: BEFORE_ANY, random: 0, home: 0 };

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

export function releaseOf(token: number): ClaimRequest {
  return { token, since: BEFORE_ANY, holdMs: 0, keys: [], ranges: [], rows: [] };
}
