/**
 * Leases on snapshots that clients are still reading. The shard's leader does not advance the GC threshold
 * past the lowest of them. A lease expires automatically, so that a lost client holds nothing for long.
 * Leases are not logged. If the leader is lost along with its leases, a client may find its snapshot too old,
 * but nothing else goes wrong.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";

/** How long a lease lasts, in milliseconds. Several renewals (`lease-renewal.ts`) may be lost meanwhile. */
export const LEASE_MS = 20_000;
/** The maximum number of snapshots with a lease. Further ones get none. */
const LEASES_MAX = 4096;

/** @internal */
export class SnapshotLeases {
  /** The expiry time of each snapshot's lease, by the runtime's clock. */
  readonly #until = new Map<CommitTimestamp, number>();

  /** Starts or extends the lease on the snapshot at `timestamp`. */
  renew(timestamp: CommitTimestamp, now: number): void {
    if (!this.#until.has(timestamp) && this.#until.size >= LEASES_MAX) this.#expire(now);
    if (this.#until.has(timestamp) || this.#until.size < LEASES_MAX)
      this.#until.set(timestamp, now + LEASE_MS);
  }

  /** The lowest snapshot with a lease; undefined if there is none. */
  lowest(now: number): CommitTimestamp | undefined {
    this.#expire(now);
    let lowest: CommitTimestamp | undefined;
    for (const timestamp of this.#until.keys()) {
      if (lowest === undefined || timestamp < lowest) lowest = timestamp;
    }
    return lowest;
  }

  #expire(now: number): void {
    for (const [timestamp, until] of this.#until) if (until <= now) this.#until.delete(timestamp);
  }
}
