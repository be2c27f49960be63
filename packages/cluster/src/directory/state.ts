/**
 * The state of the directory: the members of a cluster, and the replicas of each group. States are immutable,
 * and a change creates a new one with the next version. docs/internals/spec/placement.md lists the invariants
 * (PL-3 to PL-7).
 *
 * A single counter assigns the incarnations of members and replicas. A replica with a lower incarnation than
 * its member was on a disk that has since been wiped. It is lost and does not count.
 */
import type { KeyMigration, RemovedShard } from "../placement/key-layout.ts";
import type { ReplicaIdentity } from "../ports/consensus.ts";

/** The group of the directory's own log. The groups of shards have lower numbers. @internal */
export const DIRECTORY_GROUP = 2 ** 20;

/** @internal */
export type MemberState =
  /** The member may have replicas. */
  | "active"
  /** The member is leaving, and its replicas are being moved away. */
  | "leaving"
  /** The member has left. A node with an empty disk may reuse its number. */
  | "gone";

/** @internal */
export interface Member {
  /** From 1 to 2^21 - 1. */
  readonly node: number;
  /** The host and port for other nodes. */
  readonly address: string;
  /** Nodes of one zone may fail together. Undefined: the node is its own zone. */
  readonly zone: string | undefined;
  /** The share of replicas, relative to other members: above 0, at most 1000. */
  readonly weight: number;
  readonly incarnation: number;
  /** Identifies the disk of the node. */
  readonly nonce: string;
  readonly state: MemberState;
}

/** A change of a group's replicas that is in progress: one is added, one is removed, or both. @internal */
export interface GroupMove {
  readonly add: ReplicaIdentity | undefined;
  readonly remove: ReplicaIdentity | undefined;
}

/** @internal */
export interface GroupRecord {
  readonly group: number;
  /**
   * Sorted by node, at most one per node. These are the members of the group, apart from a move in progress.
   */
  readonly replicas: readonly ReplicaIdentity[];
  readonly move: GroupMove | undefined;
  /** The initial voters of a shard that was added after bootstrap. */
  readonly founders?: readonly ReplicaIdentity[] | undefined;
}

/** Key migrations between shards. @internal */
export interface MigrationRecord {
  /** The highest number assigned so far. */
  readonly last: number;
  /** The completed migrations, sorted by number. */
  readonly done: readonly KeyMigration[];
  readonly inFlight: KeyMigration | undefined;
  /** Whether the migration in progress should be cancelled if that is still possible. */
  readonly isCancelled: boolean;
  /** Sorted by shard. */
  readonly removed: readonly RemovedShard[];
}

/** When shards are split and merged automatically. Undefined values use the nodes' configuration. */
export interface GrowthPolicy {
  /** True also lets a cluster merge to fewer shards than it was bootstrapped with. */
  readonly isAutomatic?: boolean | undefined;
  /** A shard with more bytes than this is split. */
  readonly bytesMax?: number | undefined;
}

/** @internal */
export interface DirectoryState {
  /** The number of changes since the cluster was bootstrapped. */
  readonly version: number;
  readonly clusterId: string;
  /** The number of shards at bootstrap. */
  readonly shardCount: number;
  readonly delimiter: string | undefined;
  /** The target number of replicas per group, limited by the number of members. */
  readonly replicas: number;
  /** The highest incarnation assigned so far. */
  readonly lastIncarnation: number;
  readonly members: ReadonlyMap<number, Member>;
  readonly groups: ReadonlyMap<number, GroupRecord>;
  /** Undefined before the first key migration. */
  readonly migrations?: MigrationRecord | undefined;
  /** Undefined until an operator sets it. */
  readonly growth?: GrowthPolicy | undefined;
}

export function sameReplica(a: ReplicaIdentity | undefined, b: ReplicaIdentity | undefined): boolean {
  return a?.node === b?.node && a?.incarnation === b?.incarnation;
}

export function sameMove(a: GroupMove | undefined, b: GroupMove | undefined): boolean {
  return (
    (a === undefined) === (b === undefined) &&
    sameReplica(a?.add, b?.add) &&
    sameReplica(a?.remove, b?.remove)
  );
}

export function hasReplica(replicas: readonly ReplicaIdentity[], replica: ReplicaIdentity): boolean {
  return replicas.some((each) => sameReplica(each, replica));
}

/**
 * Whether the replica is intact: its node is a member and still has the same disk, as far as the directory
 * knows.
 */
export function isIntact({ members }: DirectoryState, { node, incarnation }: ReplicaIdentity): boolean {
  const member = members.get(node);
  return member !== undefined && member.state !== "gone" && incarnation >= member.incarnation;
}

/** Whether a new replica can still join: its node is an active member with the same disk. */
export function isViable(state: DirectoryState, replica: ReplicaIdentity): boolean {
  return isIntact(state, replica) && state.members.get(replica.node)?.state === "active";
}

/** Whether more than half of `replicas` are intact. */
export function hasIntactMajority(state: DirectoryState, replicas: readonly ReplicaIdentity[]): boolean {
  return replicas.filter((replica) => isIntact(state, replica)).length * 2 > replicas.length;
}

/** The replicas of a group once its move is done. */
export function afterMove({ replicas, move }: GroupRecord): readonly ReplicaIdentity[] {
  if (move === undefined) return replicas;
  const { add, remove } = move;
  const stay = replicas.filter((replica) => !sameReplica(replica, remove));
  return add === undefined ? stay : [...stay, add].sort((a, b) => a.node - b.node);
}

/** Every replica that the directory knows, including those that are joining or leaving. */
export function replicasIn({ replicas, move }: GroupRecord): readonly ReplicaIdentity[] {
  const moving = [move?.add, move?.remove].filter((replica) => replica !== undefined);
  return [...replicas, ...moving.filter((replica) => !hasReplica(replicas, replica))];
}

export function activeMembers({ members }: DirectoryState): readonly Member[] {
  return [...members.values()].filter(({ state }) => state === "active");
}

/** A map of `items` ordered by number. */
export function byNumber<T>(items: Iterable<T>, numberOf: (item: T) => number): ReadonlyMap<number, T> {
  const sorted = [...items].sort((a, b) => numberOf(a) - numberOf(b));
  return new Map(sorted.map((item) => [numberOf(item), item]));
}
