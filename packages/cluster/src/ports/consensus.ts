/**
 * The interface between the cluster and a replicated log. Each shard has its own log. Each replica of the
 * shard reads and proposes entries through one `Consensus` object. `apps/node` implements the interface with
 * `@khonsu/paxos`; a log on a single disk works as well. The safety of transactions depends on the guarantees
 * that the methods describe.
 */

/**
 * Identifies a replica permanently. A replica that has left its group never returns; its node gets a new
 * incarnation.
 */
export interface ReplicaIdentity {
  readonly node: number;
  /** Starts at 1. */
  readonly incarnation: number;
}

/**
 * The state machine that the log feeds. Its methods are synchronous, except for `prepare` and `restoreFrom`.
 */
export interface LogApplication {
  /**
   * Called once for each command, in the same order on every replica.
   *
   * @returns the value with which `propose` resolves on this replica
   */
  apply(index: number, command: Uint8Array): unknown;
  /**
   * A log may call this before `apply`, with the same bytes. If it returns a promise, the application is
   * computing the expensive part of the command in slices. The log then keeps its leadership, but calls no
   * other method and completes no later barrier until the promise resolves. A rejection stops the replica.
   */
  prepare?(command: Uint8Array): Promise<void> | undefined;
  /**
   * The state after the last applied command, in chunks. The log may consume them lazily and apply more
   * commands meanwhile, so that a large state does not block the event loop.
   */
  save(): Iterable<Uint8Array>;
  /**
   * An estimate of how many bytes `save` would return now. A log may skip a checkpoint that would save
   * little.
   */
  savedBytes?(): number;
  /**
   * How many bytes of the state all commands so far have rebuilt, as a short command that creates an index
   * does. It never decreases. A replay repeats that work, so these bytes bring the next checkpoint closer.
   */
  rebuiltBytes?(): number;
  /**
   * Replaces the state with checkpoint data: the concatenated chunks of `save`. The commands that followed
   * that `save` are applied next.
   */
  restore(checkpointData: Uint8Array): void;
  /**
   * Like `restore`, but from a stream of chunks, so that a large checkpoint does not block the event loop.
   * Chunk boundaries are arbitrary, and chunks are not modified afterwards. The state changes only after the
   * last chunk, so `pieces` may end with an error if the data is corrupt. No command is applied before the
   * promise resolves.
   */
  restoreFrom?(pieces: AsyncIterable<Uint8Array>): Promise<void>;
}

export interface ConsensusStatus {
  readonly isLeader: boolean;
  /** The leader's node, if this replica knows it. */
  readonly leader: number | undefined;
  /** The index of the last command that this replica has applied. */
  readonly applied: number;
  /**
   * Whether the replica is applying a backlog, as after a restart. It must end without the help of other
   * replicas. Default: false.
   */
  readonly isReplaying?: boolean;
  /** False if a transfer of leadership to this replica would fail. Default: true. */
  readonly canLead?: boolean;
}

export interface Consensus {
  /**
   * Gets a command decided and applied, regardless of which replica leads. Resolves with the result of
   * `apply` on this replica. Resolves with undefined if the replica received the command in another way, for
   * example in a checkpoint.
   *
   * Rejects if the outcome is not known: the command may still be applied later, once. The cluster may
   * propose each of its commands again.
   */
  propose(command: Uint8Array): Promise<unknown>;
  /**
   * Resolves once this replica has applied everything that was decided before the call. Rejects if that
   * cannot be confirmed.
   */
  readBarrier(): Promise<void>;
  status(): ConsensusStatus;
  /** On the leader, the number of proposals from all replicas that it has accepted and not yet applied. */
  unappliedCount?(): number;
  /**
   * Resolves once the replica's writes so far are durable, and rejects if they failed. A log needs it if a
   * new replica is open before its identity is on the disk.
   */
  flush?(): Promise<void>;
  /** Changes the replicas of the log. Undefined if they are fixed. */
  readonly admin?: GroupAdmin;
}

/** The replicas of a group. */
export interface GroupMembership {
  readonly voters: readonly ReplicaIdentity[];
  /** Learners apply decided commands but do not count towards a quorum. */
  readonly learners: readonly ReplicaIdentity[];
}

/** Changes the replicas of a group, one at a time. */
export interface GroupAdmin {
  /** The last decided configuration that this replica knows. */
  membership(): GroupMembership | undefined;
  /**
   * Adds a learner, promotes a learner that has caught up, or removes a replica permanently. Only the leader
   * can do it, and a leader does not remove itself. Resolves once the change is decided. Rejects if it was
   * refused or its outcome is not known.
   */
  changeMembers(kind: "add" | "promote" | "remove", replica: ReplicaIdentity): Promise<void>;
  /** Transfers leadership to `to`. Only the leader can do it. Rejects if `to` does not take over in time. */
  handOver(to: ReplicaIdentity): Promise<void>;
}

/** How a replica starts. If its disk already holds data, the replica resumes from that data. */
export type StartMode =
  /**
   * It bootstraps the group together with the other voters. This happens only once for a replica, which may
   * then vote with an empty disk.
   */
  | { readonly kind: "found"; readonly voters: readonly ReplicaIdentity[] }
  /** It joins an existing group with an empty disk, and does not vote before the group admits it. */
  | { readonly kind: "join" }
  /**
   * Its disk must hold its data. Rejects with code `KHONSU_IDENTITY_MISMATCH` if the disk is empty or belongs
   * to another replica.
   */
  | { readonly kind: "restart" };

export interface ReplicaStart {
  readonly self: ReplicaIdentity;
  readonly start: StartMode;
  /**
   * The random id of the cluster, for logs in a store that several clusters may share. Undefined in a cluster
   * with a fixed placement, which has no id.
   */
  readonly cluster?: string | undefined;
}

/** Opens the replica of one group on this node. `group` is a shard, or `DIRECTORY_GROUP`. */
export type OpenConsensus = (
  group: number,
  application: LogApplication,
  how: ReplicaStart,
) => Promise<Consensus>;
