/**
 * The report on the whole cluster as one of its nodes sees it, built from the responses of all nodes. `GET
 * /cluster.json`, the status page and `khonsu status` show it. Units are those of `NodeStatus`, and unknown
 * values are null.
 */
import type { MemberStatus, MemoryStatus, Quantiles, StorageStatus } from "../node/node-status.ts";

export interface ClusterReport {
  /**
   * The version of this format. It increases when a field changes its meaning, but not when fields are added.
   */
  readonly format: 1;
  readonly cluster: string;
  readonly clusterId: string;
  /** The node that queried the others and built this report. */
  readonly seenBy: number;
  readonly version: string;
  readonly now: number;
  readonly verdict: Verdict;
  /** All members that have not left, by node. */
  readonly nodes: readonly NodeReport[];
  readonly shards: readonly ShardReport[];
  /** The 20 largest tables, largest first. Absent if there are none. */
  readonly tables?: readonly TableReport[];
  /** By table and number, as far as the nodes that respond have them. Absent if there are none. */
  readonly partitions?: readonly PartitionReport[];
  /** The functions that have been called, by name. Absent if there are none. */
  readonly functions?: readonly FunctionReport[];
  /** The transactions of all nodes that respond. */
  readonly transactions: TrafficReport;
  /** The whole cluster over the last two minutes, oldest first. */
  readonly history: readonly HistorySample[];
  /** How far the shards' clocks are ahead of this node's clock. */
  readonly clockAheadMs: number | null;
  readonly placementVersion: number;
  readonly prefixSeparator: string | null;
}

/** The state of the cluster for its operator, in sentences. */
export interface Verdict {
  /**
   * `stopped`: some data cannot be read or written. `weakened`: all data is available, but something needs
   * repair.
   */
  readonly level: "well" | "weakened" | "stopped";
  readonly headline: string;
  /** What is wrong, what still works, and which further failures the cluster can survive. */
  readonly points: readonly string[];
}

export interface NodeReport {
  readonly node: number;
  readonly address: string;
  readonly zone: string | null;
  readonly weight: number;
  readonly state: MemberStatus["state"];
  readonly standing: "ready" | "not ready" | "silent";
  /** The reasons why the node does not respond or is not ready. */
  readonly problems: readonly string[];
  /** Problems that need attention although the node serves. */
  readonly warnings?: readonly string[];
  readonly version: string | null;
  /** A hash of the files of the app that the node serves; absent without one. */
  readonly appVersion?: string;
  readonly upMs: number | null;
  readonly leads: number;
  readonly replicas: number;
  readonly inDoubt: number | null;
  readonly committedPerSecond: number | null;
  readonly latencyMs: Quantiles | null;
  readonly memory: MemoryStatus | null;
  readonly storage: StorageStatus | null;
  /** The number of bytes that the reporting node has queued for this node. */
  readonly queuedBytes: number;
}

export interface ShardReport {
  readonly shard: number;
  /** The leading node; null if no node leads with a majority. */
  readonly leader: number | null;
  readonly replicas: readonly number[];
  /** The nodes whose replicas take part, as far as a node that responds can reach them. */
  readonly voting: readonly number[];
  /** Those of them that would be spare once they have replayed their logs. Absent if there are none. */
  readonly replaying?: readonly number[];
  /** Present if more of them would be spare with a link between every two. */
  readonly hasLinkDown?: true;
  /** Present if a replica responds, but cannot write its log. */
  readonly hasStalledLog?: true;
  /**
   * How many of these replicas may fail before the shard stops. A negative number means that it has stopped.
   */
  readonly spare: number;
  /**
   * The last entry that the leader has applied, or the highest one of any replica; null if no replica
   * responded.
   */
  readonly applied: number | null;
  /** How many entries the slowest replica is behind; null if no replica responded. */
  readonly lag: number | null;
  readonly inDoubt: number;
  /** Problems that an operator should look at; empty if there are none. */
  readonly troubles: readonly string[];
}

export interface TableReport {
  readonly name: string;
  /** For a partitioned table, that of its first partition. */
  readonly shard: number;
  /**
   * Only for a partitioned table: how many it has. The rows and bytes of a copied one are those of a copy.
   */
  readonly partitions?: number;
  readonly rows: number;
  /** The stored size of its newest version. */
  readonly bytes: number;
  /** Empty unless the table is declared. */
  readonly primaryKey: readonly string[];
  readonly indexes: readonly string[];
}

export interface PartitionReport extends Pick<TableReport, "bytes" | "rows" | "shard"> {
  readonly table: string;
  readonly number: number;
  /** How many partitions the table has. */
  readonly count: number;
  /** Whether it has all rows of a copied table. */
  readonly isCopy: boolean;
}

/** The calls that the responding nodes have received since they started. */
export interface FunctionReport {
  /** Empty for the calls of functions that do not exist. */
  readonly name: string;
  readonly calls: number;
  readonly appErrors: number;
  /** The calls that have ended with any other error. */
  readonly failures: number;
  readonly callsPerSecond: number;
  /** How often subscriptions have run the query. They are not among the calls. Absent if none has. */
  readonly subscriptionRuns?: number;
  /** The latency over the last two minutes; null if there was no call. */
  readonly latencyMs: Quantiles | null;
}

export interface TrafficReport {
  readonly committed: number;
  readonly readOnly: number;
  readonly committedPerSecond: number;
  /** How many attempts were rejected since the nodes started, by kind of conflict. */
  readonly refused: Readonly<Record<string, number>>;
  /** The latency over the last two minutes; null if there was no commit. */
  readonly latencyMs: Quantiles | null;
}

export interface HistorySample {
  /** The end of the sample's two seconds. */
  readonly at: number;
  readonly committedPerSecond: number;
  readonly refusedPerSecond: number;
  readonly latencyMs: Quantiles | null;
}
