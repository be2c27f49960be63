/** What a client asks of a shard's leader for an attempt of a transaction that keeps conflicting (TX-56). */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { RowsRead } from "../shard/transaction.ts";

/** A transaction that is held back for this long has used about half of its 100 retries. */
export const CLAIM_MAX_MS = 30_000;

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
