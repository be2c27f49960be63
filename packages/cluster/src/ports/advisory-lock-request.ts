/** What a client asks of the leader that grants advisory locks, before it retries a transaction (TX-33). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { RowsRead } from "../shard/transaction.ts";

/** The keys that a transaction touches. */
export interface Footprint {
  /** Keys that it writes. */
  readonly written: readonly string[];
  /** Keys that it only reads. */
  readonly read: readonly string[];
}

export interface AdvisoryLockRequest extends Footprint {
  /** A random number that identifies the lock. */
  readonly token: number;
  /** When the transaction first met a conflict. A smaller value means an older transaction. */
  readonly since: CommitTimestamp;
  /** TX-57: rows to return with the lock, and the shard epoch in the client's map. */
  readonly prefetch?: { readonly rows: readonly RowsRead[]; readonly epoch?: number | undefined } | undefined;
}

/** The leader of this shard grants the advisory locks for the keys of all shards. */
export const LOCK_SHARD = 0;

/** The maximum number of keys in one request. @internal */
export const ADVISORY_LOCK_KEYS_MAX = 64;
