/**
 * Keeps the snapshot of a long transaction. Shards purge versions older than `retention.snapshotMs`, unless a
 * client holds a lease on the snapshot (`replica/snapshot-leases.ts`). An empty read after a read index
 * renews the lease. It is sent to all shards, because a scan may still reach any of them. Short transactions
 * need no lease.
 */

import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ShardAccess } from "../../ports/shard-access.ts";
import { jittered } from "../../time/pause.ts";
import { readNothing } from "../empty-read.ts";
import { partitionedBy, partOf, shardsWithKeys } from "../parts.ts";

/** A transaction that is still reading at this age gets a lease, in milliseconds. */
export const RENEWED_FROM_MS = 5000;
/** The maximum time between two renewals, in milliseconds: a small fraction of `LEASE_MS`. */
const RENEW_MS = 5000;
/**
 * How long the lease of a transaction without reads is renewed, in milliseconds. The client may have
 * forgotten it.
 */
const IDLE_MS = 600_000;

export interface RenewalOptions {
  readonly shards: ShardAccess;
  readonly runtime: Runtime;
  readonly snapshot: CommitTimestamp;
  /** The shards that get the lease. Default: all. */
  readonly only?: readonly number[];
  /** By shard, the epochs at which they are read (SH-23). Default: those of the key map. */
  readonly epochs?: ReadonlyMap<number, number | undefined>;
  /** The time of the last read, by the runtime's clock; undefined once the transaction has ended. */
  readonly lastReadAt: () => number | undefined;
}

interface LeaseOwner {
  readonly host: { readonly runtime: Runtime; readonly shards: ShardAccess };
  readonly snapshot: CommitTimestamp | undefined;
  readonly status: string;
}

/** Starts the renewals once a transaction reads for longer than a few seconds. */
export class SnapshotLease {
  readonly #tx: LeaseOwner;
  /** The times of the first and the last read, by the runtime's clock. */
  #firstReadAt: number | undefined = undefined;
  #lastReadAt = 0;
  #isRenewed = false;

  constructor(tx: LeaseOwner) {
    this.#tx = tx;
  }

  noteRead(): void {
    const { host, snapshot } = this.#tx;
    const { runtime, shards } = host;
    this.#lastReadAt = runtime.now();
    this.#firstReadAt ??= this.#lastReadAt;
    if (this.#isRenewed || snapshot === undefined) return;
    if (this.#lastReadAt - this.#firstReadAt < RENEWED_FROM_MS) return;
    this.#isRenewed = true;
    renewLease({ shards, runtime, snapshot, lastReadAt: () => this.lastReadAt });
  }

  /** The time of the last read; undefined once the transaction has ended. */
  get lastReadAt(): number | undefined {
    const { status } = this.#tx;
    return status === "open" || status === "committing" ? this.#lastReadAt : undefined;
  }

  /** Whether shards keep the versions of the first read without a lease. */
  get isRecent(): boolean {
    return this.#tx.host.runtime.now() - (this.#firstReadAt ?? 0) < RENEWED_FROM_MS;
  }
}

/** Renews the lease until the transaction has ended or a shard has lost the snapshot. */
export function renewLease({ epochs, lastReadAt, only, runtime, shards, snapshot }: RenewalOptions): void {
  let isLost = false;
  const renew = (): void => {
    const readAt = lastReadAt();
    if (isLost || readAt === undefined || runtime.now() - readAt > IDLE_MS) return;
    for (const shard of only ?? shardsWithKeys(shards.placement)) {
      tell(shards, shard, snapshot, epochs?.get(shard)).then((isKept) => {
        isLost ||= !isKept;
      });
    }
    runtime.schedule(jittered(runtime, RENEW_MS), renew);
  };
  renew();
}

/**
 * Resolves with whether the shard still has the snapshot. A shard that does not respond is tried again next
 * time.
 */
async function tell(
  shards: ShardAccess,
  shard: number,
  timestamp: CommitTimestamp,
  epoch?: number,
): Promise<boolean> {
  const { keys } = shards.placement;
  try {
    const response = await readNothing(shards, shard, { kind: "exact", timestamp }, epoch);
    if (response.kind === "moved") {
      const heirs = partitionedBy(shards.placement, partOf(keys, shard, undefined));
      const kept = await Promise.all(heirs.map((heir) => tell(shards, heir.shard, timestamp)));
      return !kept.includes(false);
    }
    return response.kind !== "snapshot-too-old";
  } catch (error) {
    return (error as { readonly code?: string }).code !== "KHONSU_STORE_CLOSED";
  }
}
