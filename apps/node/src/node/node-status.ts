import type { PlannedAction } from "@khonsu/cluster";

/**
 * The status of a node and of the cluster as this node sees it: plain JSON for `khonsu status`, `GET
 * /status.json` and the status page. Another node may see another leader, or a link that this one does not.
 *
 * Points in time are milliseconds since 1970 by this node's clock, durations are milliseconds. Unknown values
 * are null, so that they appear in JSON.
 */
export interface NodeStatus {
  /**
   * The version of this format. It increases when a field changes its meaning, but not when fields are added.
   */
  readonly format: 1;
  readonly node: number;
  /** The name of the cluster in the configuration. */
  readonly cluster: string;
  /**
   * The random id that the cluster got when it was bootstrapped; empty while this node belongs to no cluster.
   */
  readonly clusterId: string;
  /** The version of this package. */
  readonly version: string;
  /** A hash of the files of the app that the node serves; absent without one. */
  readonly appVersion?: string;
  /** The node's address for others, as "host:port". */
  readonly address: string;
  readonly startedAt: number;
  readonly now: number;
  /**
   * Whether the node serves. All its replicas have their data and vote, none is fenced, and each shard that
   * it has a replica of has a known leader.
   */
  readonly ready: boolean;
  /** The reasons why the node is not ready, as text; empty if it is. */
  readonly problems: readonly string[];
  /** Problems that need attention although the node serves, as text. */
  readonly warnings?: readonly string[];
  /** What the node is short of if it has no room for more data, as text; otherwise null. */
  readonly fullBecause?: string | null;
  /** False if one replica keeps a shard working, as with the logs in etcd. Default: true. */
  readonly needsMajority?: boolean;
  readonly clock: ClockStatus;
  readonly placement: PlacementStatus;
  /** All members by node, including this one. */
  readonly members: readonly MemberStatus[];
  /** All shards by number, including those without a replica here. */
  readonly shards: readonly ShardStatusReport[];
  /** The client transactions through this node since its start. */
  readonly transactions: TransactionCounters;
  readonly storage: StorageStatus;
  /** The memory of the process, which may have several nodes. */
  readonly memory: MemoryStatus;
}

export interface ClockStatus {
  /** The node's hybrid timestamp. */
  readonly timestamp: number;
  /**
   * How far the highest clock of a shard here is ahead of this node's clock; negative if it is behind, null
   * without a shard.
   */
  readonly aheadMs: number | null;
}

export interface PlacementStatus {
  /** The number of shards; 0 while this node does not know its cluster. */
  readonly shardCount: number;
  readonly replicationFactor: number;
  /**
   * The separator up to which a key is hashed, so that keys with the same prefix share a shard; null if the
   * whole key is hashed.
   */
  readonly prefixSeparator: string | null;
  /** The version of the directory. It increases with every change of members or replicas. */
  readonly version: number;
  /**
   * The nodes that store the directory, in ascending order. There are fewer than required while one is being
   * replaced.
   */
  readonly directoryReplicas: readonly number[];
  /** The key migration that is in progress, from one shard to another; null if there is none. */
  readonly shift: {
    readonly number: number;
    readonly from: number;
    readonly to: number;
    readonly isCancelled: boolean;
  } | null;
  /**
   * Whether this node splits and merges its shards automatically, and their size limit; null until it is
   * open.
   */
  readonly growth?: { readonly isAutomatic: boolean; readonly bytesMax: number } | null;
}

export interface MemberStatus {
  readonly node: number;
  /** The member's address, as "host:port". */
  readonly address: string;
  readonly zone: string | null;
  readonly weight: number;
  readonly incarnation: number;
  /** The member's state in the directory. */
  readonly state: "active" | "leaving" | "gone";
  /** The link from this node to the member; "self" for this node. */
  readonly link: "self" | "up" | "connecting" | "down";
  /** The protocol version of the link; null if there is no link. */
  readonly linkProtocol: number | null;
  /** The reason if the link is down. */
  readonly linkError: string | null;
  /** The number of bytes queued for the member. */
  readonly queuedBytes: number;
}

export type ReplicaRole =
  | "leader"
  | "follower"
  | "candidate"
  | "learner"
  /** The replica is not in the configuration that it knows. */
  | "outsider"
  /** The replica has stopped permanently because of a fault, which `fencedBecause` names. */
  | "fenced";

export interface ShardStatusReport {
  readonly shard: number;
  /** The fraction of the hash space that the shard owns, from 0 to 1. */
  readonly keyShare: number;
  /** The shard's hash spans, each from `from` (inclusive) to `to` (exclusive). */
  readonly spans?: readonly { readonly from: number; readonly to: number }[];
  /** The shard epoch: the number of the last key migration that changed the spans; 0 before the first. */
  readonly edition?: number;
  /** Size and load of the replica on this node; null if there is none. */
  readonly usage?: ShardUsage | null;
  /**
   * The shard's leader as far as this node knows; null if none is known. For shards without a replica here,
   * the node queries others.
   */
  readonly leader: number | null;
  /** The nodes that have a replica, in order of preference. */
  readonly replicas: readonly number[];
  /** The replica on this node; null if there is none. */
  readonly here: HostedShardStatus | null;
}

export interface ShardUsage {
  /** The bytes of the newest values. */
  readonly bytes: number;
  /** The fraction of one CPU that the replica has used recently. */
  readonly load: number;
  /**
   * On the leader of a shard outside its limits: the planned action, or the reason why there is none.
   * Otherwise null.
   */
  readonly outlook: PlannedAction | null;
}

export interface HostedShardStatus {
  readonly role: ReplicaRole;
  /** The index of the last applied entry. */
  readonly applied: number;
  /** The index of the last entry that is known to be decided. */
  readonly decided: number;
  /** The index below which entries were deleted, and the index of the checkpoint that replaces them. */
  readonly trimmed: number;
  readonly checkpoint: number;
  /** How many decided entries are not applied here, including those that have not arrived. */
  readonly lag: number;
  /** Whether the replica is still replaying its log or catching up, as after a restart. */
  readonly recovering?: boolean;
  /**
   * On the leader: how many entries each other replica is behind those accepted here. Empty on other
   * replicas.
   */
  readonly followers: readonly { readonly node: number; readonly lag: number }[];
  /** How many transactions are prepared but not decided here. */
  readonly inDoubt: number;
  /**
   * The advisory locks of transactions that are retried after a conflict (TX-33), as granted by this replica:
   * how many transactions wait for a lock or hold one, and the results of all requests since the replica was
   * opened.
   */
  readonly turns: {
    readonly waiting: number;
    readonly held: number;
    readonly granted: number;
    readonly expired: number;
    readonly denied: number;
  };
  /** How many proposals wait here, and how many entries are accepted but not decided. */
  readonly queued: number;
  readonly inFlight: number;
  /** The shard's clock as a hybrid timestamp. */
  readonly clock: number;
  /** Snapshots below this timestamp are too old to be read. */
  readonly snapshotFloor: number;
  /** The progress while this replica fetches a checkpoint from another one. */
  readonly fetching: { readonly received: number; readonly size: number } | null;
  readonly fencedBecause: string | null;
  /** The first damaged entry of the log that no other replica has repaired yet. */
  readonly damagedAt?: number | null;
  /** Whether the replica cannot write its log, because its disk hangs or etcd does not answer. */
  readonly logStalled?: boolean;
  /** Whether the shard refuses new data, because too few of its replicas have room. */
  readonly refusesData?: boolean;
  /**
   * How many slices of keys this node has compared with other replicas as the leader, and the nodes whose
   * contents differ from its own.
   */
  readonly comparison?: { readonly slices: number; readonly differing: readonly number[] };
  /** On the leader: the key migration from this shard, if it makes no progress, with its last error. */
  readonly stalledMigration?: {
    readonly to: number;
    readonly stalledMs: number;
    readonly cause: string | null;
  } | null;
}

export interface TransactionCounters {
  readonly committed: number;
  /** About how many transactions were read-only. Each counts by its first reads and its validations. */
  readonly readOnly: number;
  /**
   * How many attempts were rejected, by the kind of conflict, such as `write-write` or `busy`. Some were
   * retried, others abandoned.
   */
  readonly refused: Readonly<Record<string, number>>;
  /** Commits per second over the last ten seconds. */
  readonly committedPerSecond: number;
  /** The time from the beginning of the first attempt to the acknowledgement; null if there was no commit. */
  readonly latencyMs: Quantiles | null;
}

export interface StorageStatus {
  readonly directory: string;
  /** The number of synced writes since the start. */
  readonly syncs: number;
  /** The duration of a synced write; null if there was none. */
  readonly syncMs: Quantiles | null;
  /** The bytes of all files in the directory; null until they have been counted, or if they cannot be. */
  readonly usedBytes: number | null;
  /**
   * The free space for this user and the size of the file system that holds the directory. Null under the
   * same conditions as `usedBytes`.
   */
  readonly freeBytes: number | null;
  readonly sizeBytes: number | null;
}

export interface MemoryStatus {
  /** The memory that the process uses. */
  readonly residentBytes: number;
  /** The memory that the process may use: that of the machine, or less if its container has a limit. */
  readonly limitBytes: number;
  /** The size of the JavaScript heap, and its limit. A process whose heap is full crashes. */
  readonly heapBytes: number;
  readonly heapLimitBytes: number;
}

/** Quantiles over about the last minute. */
export interface Quantiles {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}
