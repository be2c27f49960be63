/**
 * Raises the thresholds of the shards that a node leads, and removes the data below them (transactions.md,
 * "Retention"). Key versions below the GC threshold, and transaction outcomes below the id expiry threshold,
 * may be removed.
 *
 * The age of snapshots and outcomes is measured as elapsed time on this node (`clock-history.ts`). A node's
 * wall clock never becomes a threshold, because a threshold in the log never decreases. If a clock had been
 * ahead, such a threshold would reject new transactions until real time caught up with it.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ClockHistory } from "./clock-history.ts";
import type { ShardReplica } from "./shard-replica.ts";
import { LEASE_MS } from "./snapshot-leases.ts";

export interface Retention {
  /** How old a snapshot may be, in milliseconds. Old versions are kept for this time. Default 60,000. */
  readonly snapshotMs: number;
  /** How old a snapshot with a lease may be, such as that of a backup, in milliseconds. Default an hour. */
  readonly snapshotMaxMs: number;
  /**
   * How long the outcome of a transaction is kept, in milliseconds. It must be much longer than any commit
   * takes. Default 120,000.
   */
  readonly outcomeMs: number;
  /** The interval at which the thresholds advance, in milliseconds. Default 5,000. */
  readonly everyMs: number;
}

export const DEFAULT_RETENTION: Retention = {
  snapshotMs: 60_000,
  snapshotMaxMs: 3_600_000,
  outcomeMs: 120_000,
  everyMs: 5000,
};

/** The maximum number of versions that one call removes, so that it does not delay requests. */
const PURGED_VERSIONS_MAX = 1000;

/**
 * Removes some versions below the GC threshold. Every replica calls this every few milliseconds. A purge is
 * not a log entry.
 */
export function purgeSome({ log }: ShardReplica): void {
  log.machine.versions.purge(PURGED_VERSIONS_MAX);
}

/**
 * How far the clock of an idle shard may be behind the latest one on its leader's node: a second, in
 * timestamps.
 */
const LAG_MAX = 1000 * 2048;

/**
 * Makes the clock of an idle shard follow those of the other shards. A replica without a quorum may show a
 * busy shard only up to the clock of an idle one (TX-34). Once no shard commits, nothing more is written.
 *
 * @param latest the latest clock of the shards on this node
 */
export function keepClock(replica: ShardReplica, latest: CommitTimestamp, ledMs: number | undefined): void {
  if (ledMs === undefined || latest - replica.log.machine.clock <= LAG_MAX) return;
  // If this fails, the next round advances the clock.
  replica.advanceTo(latest).catch(() => {});
}

/**
 * How long a replica has been the one that receives readers' lease renewals. It keeps its leases during a
 * short absence, so that does not restart the count. Otherwise a leader that pauses occasionally would never
 * purge, and its pauses would grow with its memory.
 */
export class ThresholdKeeper {
  readonly #absenceMaxMs: number;
  #since = 0;
  #seenAt = Number.NEGATIVE_INFINITY;
  #isLeader = false;

  constructor({ snapshotMs }: Retention) {
    this.#absenceMaxMs = Math.min(LEASE_MS, snapshotMs) / 4;
  }

  note(isLeader: boolean, now: number): void {
    if (isLeader && !this.#isLeader && now - this.#seenAt > this.#absenceMaxMs) this.#since = now;
    if (isLeader) this.#seenAt = now;
    this.#isLeader = isLeader;
  }

  /** Undefined if the replica is not the leader. */
  ledMs(now: number): number | undefined {
    return this.#isLeader ? now - this.#since : undefined;
  }
}

/**
 * One round for one replica. The leader advances the thresholds, unless nothing would be removed. A leased
 * snapshot holds the GC threshold back for at most `snapshotMaxMs`. A new leader waits until readers can have
 * renewed their leases with it. The id expiry threshold does not depend on snapshots, so it need not wait.
 *
 * @param ledMs how long this replica has been the leader, in milliseconds; undefined if it is not
 * @param now by the runtime's clock
 */
export function advanceThresholds(
  replica: ShardReplica,
  clock: Pick<ClockHistory, "ago">,
  { snapshotMs, snapshotMaxMs, outcomeMs }: Retention,
  ledMs: number | undefined,
  now: number,
): void {
  const { machine } = replica.log;
  if (ledMs === undefined) return;
  if (!machine.versions.hasSuperseded && machine.outcomeCount === 0) return;
  // SH-13: an incoming version may be under a lease that only the source shard knows.
  const isTaking = machine.migration.state.incoming !== undefined;
  const leased = isTaking ? 0 : (replica.leases.lowest(now) ?? Number.POSITIVE_INFINITY);
  const highest = Math.max(leased, clock.ago(snapshotMaxMs, now));
  const mayMiss = ledMs < Math.min(LEASE_MS, snapshotMs / 2);
  const wanted = mayMiss ? machine.versions.gcThreshold : Math.min(clock.ago(snapshotMs, now), highest);
  const gcThreshold = wanted as CommitTimestamp;
  const idThreshold = clock.ago(outcomeMs, now);
  if (gcThreshold <= machine.versions.gcThreshold && idThreshold <= machine.idFloor) return;
  // If this fails, the next round advances the thresholds.
  replica.raiseThresholds(gcThreshold, idThreshold).catch(() => {});
}
