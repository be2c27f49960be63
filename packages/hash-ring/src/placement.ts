/**
 * Places the replicas of a fixed number of shards on the nodes of a ring, with bounded loads (Mirrokni,
 * Thorup & Zadimoghaddam, SODA 2018). A replica goes to the first node of the shard's preference list that
 * has room. With so few shards the ring alone would be unbalanced: the loads of 16 nodes with 256 shards
 * differ from their mean by about a quarter.
 *
 * With a previous placement, a replica moves only if its node has left or has too many, or if another node
 * has too few. A placement therefore depends on its history, and a cluster has to store it in its replicated
 * metadata.
 *
 * With the default load factor, and weights and zones that leave a choice:
 * - HR-6 each node holds its quota, rounded down or up; for equal nodes, that is the mean rounded down or up.
 * - HR-7 a node that joins N equal ones takes the new mean rounded down, and no other replica moves.
 */
import { balance } from "./balance.ts";
import type { HashRing } from "./hash-ring.ts";
import { balanceLeaders } from "./leaders.ts";
import { checkReplicas } from "./preference-list.ts";
import { ReplicaTable } from "./replica-table.ts";
import type { NodeId } from "./ring-node.ts";
import { checkShardCount, type ShardId } from "./shard.ts";

/** The replicas of each shard: distinct nodes, with the leader first. */
export type Placement = readonly (readonly NodeId[])[];

export interface PlacementOptions {
  /** The number of shards: an integer from 1 to 16384. */
  readonly shardCount: number;
  /** The number of replicas per shard: an integer from 1 to the number of nodes. */
  readonly replicas: number;
  /**
   * The factor by which the load of a node may exceed its quota, or fall below it: from 1 to 10. With a
   * larger factor more shards stay where the ring alone would place them. Default: 1, as even as integer
   * counts allow.
   */
  readonly loadFactor?: number;
  /** The placement to start from. It may have different nodes or a different number of replicas. */
  readonly previous?: Placement;
}

const LOAD_FACTOR_MAX = 10;

/**
 * Places every replica of every shard.
 *
 * @throws RangeError if an option is out of range, or `previous` has a different number of shards
 */
export function placeShards(ring: HashRing, options: PlacementOptions): Placement {
  const { shardCount, replicas, loadFactor = 1, previous } = options;
  checkShardCount(shardCount);
  checkReplicas(ring, replicas);
  if (!(loadFactor >= 1 && loadFactor <= LOAD_FACTOR_MAX)) {
    throw new RangeError(`loadFactor must be from 1 to ${LOAD_FACTOR_MAX}, but is ${loadFactor}`);
  }
  if (previous !== undefined && previous.length !== shardCount) {
    throw new RangeError(
      `The previous placement has ${previous.length} shards, but shardCount is ${shardCount}`,
    );
  }
  const seats = new ReplicaTable(ring, { shardCount, replicas, loadFactor });
  const shards = Array.from({ length: shardCount }, (_, shard) => shard);
  for (const shard of shards) keep(seats, shard, previous?.[shard] ?? [], replicas);
  for (const shard of shards) fill(seats, shard, replicas);
  balance(seats);
  return balanceLeaders(
    ring.members,
    shards.map((shard) => seats.seatsOf(shard)),
  );
}

/** Keeps the replicas of the previous placement that are still allowed. */
function keep(seats: ReplicaTable, shard: ShardId, before: readonly NodeId[], replicas: number): void {
  for (const node of before) {
    if (seats.seatsOf(shard).length < replicas && seats.allows(shard, node)) seats.add(shard, node);
  }
}

/**
 * Adds the missing replicas of a shard. It picks the first node in the preference list that has too few,
 * otherwise the first that has room, otherwise the first that is allowed. `balance` moves replicas afterwards
 * if a node has too many.
 */
function fill(seats: ReplicaTable, shard: ShardId, replicas: number): void {
  while (seats.seatsOf(shard).length < replicas) {
    const allowed = seats.preferences(shard).filter((node) => seats.allows(shard, node));
    const node =
      allowed.find((id) => seats.load(id) < seats.bounds(id).least) ??
      allowed.find((id) => seats.load(id) < seats.bounds(id).most) ??
      allowed[0];
    if (node === undefined) throw new Error(`HR-3 violated: no node is allowed for shard ${shard}`);
    seats.add(shard, node);
  }
}
