/**
 * Raises the floors of the shards that a node leads, and removes what is below them (transactions.md,
 * "Retention"). A floor is a timestamp: older versions of keys, or older outcomes of transactions, may be
 * removed.
 *
 * The age of snapshots and outcomes is time that has passed on this node (`clock-history.ts`). The date of a
 * node never becomes a floor, because a floor in the log never falls. If a clock was ahead, such a floor
 * would refuse new transactions until real time has caught up with it.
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
  /** The time between two moves of the floors, in milliseconds. Default 5,000. */
  readonly everyMs: number;
}

export const DEFAULT_RETENTION: Retention = {
  snapshotMs: 60_000,
  snapshotMaxMs: 3_600_000,
  outcomeMs: 120_000,
  everyMs: 5000,
};

/** The most versions that one call removes, so that it does not delay requests. */
const PURGED_VERSIONS_MAX = 1000;

/**
 * Removes some versions below the floor. Every replica calls this every few milliseconds. A purge is no entry
 * of the log.
 */
export function purgeSome({ log }: ShardReplica): void {
  log.machine.versions.purge(PURGED_VERSIONS_MAX);
}

/**
 * How far the clock of an idle shard may be behind the latest one on its leader's node: a second, in
 * timestamps.
 */
const BEHIND_MAX = 1000 * 2048;

/**
 * Has the clock of an idle shard follow those of the others. A replica without a majority may not show more
 * of a busy shard than up to the clock of an idle one (TX-34). Once no shard commits, no more is written.
 *
 * @param latest the latest clock of the shards on this node
 */
export function keepClock(replica: ShardReplica, latest: CommitTimestamp, ledMs: number | undefined): void {
  if (ledMs === undefined || latest - replica.log.machine.clock <= BEHIND_MAX) return;
  // If this fails, the next round moves the clock.
  replica.comeTo(latest).catch(() => {});
}

/**
 * For how long a replica has been the one that readers tell of their snapshots. It keeps its leases during a
 * short absence, so that does not begin the time again. Otherwise a leader that pauses now and then would
 * never purge, and its pauses would grow with its memory.
 */
export class Tenure {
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

  /** Undefined if the replica does not lead. */
  ledMs(now: number): number | undefined {
    return this.#isLeader ? now - this.#since : undefined;
  }
}

/**
 * One round for one replica. The leader moves the floors, unless nothing would go. A snapshot under a lease
 * holds the floor of versions back for `snapshotMaxMs` at most. A new leader waits until readers can have
 * told it of their snapshots. The floor of outcomes does not depend on snapshots, so it need not wait.
 *
 * @param ledMs for how long this replica has led, in milliseconds; undefined if it does not lead
 * @param now by the clock of the runtime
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
  // SH-13: a version that comes may be under a lease that only the source shard knows.
  const isTaking = machine.shifting.state.coming !== undefined;
  const leased = isTaking ? 0 : (replica.leases.lowest(now) ?? Number.POSITIVE_INFINITY);
  const highest = Math.max(leased, clock.ago(snapshotMaxMs, now));
  const mayMiss = ledMs < Math.min(LEASE_MS, snapshotMs / 2);
  const wanted = mayMiss ? machine.versions.floor : Math.min(clock.ago(snapshotMs, now), highest);
  const gcFloor = wanted as CommitTimestamp;
  const idFloor = clock.ago(outcomeMs, now);
  if (gcFloor <= machine.versions.floor && idFloor <= machine.idFloor) return;
  // If this fails, the next round moves the floors.
  replica.raiseFloors(gcFloor, idFloor).catch(() => {});
}
