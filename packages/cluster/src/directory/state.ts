/**
 * The state of the directory: the members of a cluster, and the replicas of each group. States are immutable,
 * and a change makes a new one with the next version. docs/internals/spec/placement.md lists the rules (PL-3
 * to PL-7).
 *
 * One counter gives each member and each replica its incarnation. A replica with a lower incarnation than its
 * member was on a disk that was emptied since. It is lost and does not count.
 */
import type { KeyMigration, RemovedShard } from "../ports/key-layout.ts";

/** The group of the directory's own log. The groups of shards have lower numbers. @internal */
export const DIRECTORY_GROUP = 2 ** 20;

/**
 * Identifies a replica for its whole life. A replica that has left its group never returns; its node gets a
 * new incarnation.
 */
export interface ReplicaIdentity {
  readonly node: number;
  /** From 1. */
  readonly incarnation: number;
}

/** @internal */
export type MemberState =
  /** The member may have replicas. */
  | "active"
  /** The member is to leave, and its replicas move away. */
  | "leaving"
  /** The member has left. A node with an empty disk may use its number again. */
  | "gone";

/** @internal */
export interface Member {
  /** From 1 to 2^21 - 1. */
  readonly node: number;
  /** The host and port for other nodes. */
  readonly address: string;
  /** Nodes of one zone may fail together. Undefined: the node is a zone of its own. */
  readonly zone: string | undefined;
  /** The share of replicas, relative to other members: above 0, at most 1000. */
  readonly weight: number;
  readonly incarnation: number;
  /** Identifies the disk of the node. */
  readonly nonce: string;
  readonly state: MemberState;
}

/** A change of a group's replicas that is in progress: one comes, one goes, or both. @internal */
export interface GroupMove {
  readonly add: ReplicaIdentity | undefined;
  readonly remove: ReplicaIdentity | undefined;
}

/** @internal */
export interface GroupRecord {
  readonly group: number;
  /** Rising by node, one for each node. These are the members of the group, apart from a move in progress. */
  readonly replicas: readonly ReplicaIdentity[];
  readonly move: GroupMove | undefined;
  /** The first voters of a shard that was added since the foundation. */
  readonly founders?: readonly ReplicaIdentity[] | undefined;
}

/** Shifts of keys between shards. @internal */
export interface MigrationRecord {
  /** The highest number given so far. */
  readonly last: number;
  /** Those that are complete, rising by number. */
  readonly done: readonly KeyMigration[];
  readonly underWay: KeyMigration | undefined;
  /** Whether the shift in progress is to be given up if it can be. */
  readonly isCancelled: boolean;
  /** Rising by shard. */
  readonly removed: readonly RemovedShard[];
}

/** When shards are divided and merged by themselves. Undefined values: as the nodes are configured. */
export interface GrowthPolicy {
  /** True also lets a cluster merge to fewer shards than it was founded with. */
  readonly isAutomatic?: boolean | undefined;
  /** A shard with more bytes than this is divided. */
  readonly bytesMax?: number | undefined;
}

/** @internal */
export interface DirectoryState {
  /** The number of changes since the cluster was founded. */
  readonly version: number;
  readonly clusterId: string;
  /** The number of shards at the foundation. */
  readonly shardCount: number;
  readonly delimiter: string | undefined;
  /** The wanted number of replicas of a group, as far as there are members. */
  readonly replicas: number;
  /** The highest incarnation given so far. */
  readonly lastIncarnation: number;
  readonly members: ReadonlyMap<number, Member>;
  readonly groups: ReadonlyMap<number, GroupRecord>;
  /** Undefined before the first shift. */
  readonly shifts?: MigrationRecord | undefined;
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

/** Whether the replica's node is a member and still has the same disk, as far as the directory knows. */
export function isSound({ members }: DirectoryState, { node, incarnation }: ReplicaIdentity): boolean {
  const member = members.get(node);
  return member !== undefined && member.state !== "gone" && incarnation >= member.incarnation;
}

/** Whether more than half of `replicas` are sound. */
export function hasSoundMajority(state: DirectoryState, replicas: readonly ReplicaIdentity[]): boolean {
  return replicas.filter((replica) => isSound(state, replica)).length * 2 > replicas.length;
}

/** The replicas of a group once its move is done. */
export function afterMove({ replicas, move }: GroupRecord): readonly ReplicaIdentity[] {
  if (move === undefined) return replicas;
  const { add, remove } = move;
  const stay = replicas.filter((replica) => !sameReplica(replica, remove));
  return add === undefined ? stay : [...stay, add].sort((a, b) => a.node - b.node);
}

/** Every replica that the directory knows, including those that are coming or leaving. */
export function replicasIn({ replicas, move }: GroupRecord): readonly ReplicaIdentity[] {
  const moving = [move?.add, move?.remove].filter((replica) => replica !== undefined);
  return [...replicas, ...moving.filter((replica) => !hasReplica(replicas, replica))];
}

export function activeMembers({ members }: DirectoryState): readonly Member[] {
  return [...members.values()].filter(({ state }) => state === "active");
}

/** A map of `items` in the order of their numbers. */
export function byNumber<T>(items: Iterable<T>, numberOf: (item: T) => number): ReadonlyMap<number, T> {
  const sorted = [...items].sort((a, b) => numberOf(a) - numberOf(b));
  return new Map(sorted.map((item) => [numberOf(item), item]));
}
