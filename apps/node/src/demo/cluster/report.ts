/**
 * The results of the demo on a cluster. `--json` prints them unchanged. Times are in milliseconds unless the
 * name says otherwise.
 */
import type { Check } from "../check.ts";
import type { Latency } from "../latency.ts";
import type { Report } from "../report.ts";
import type { AuditCounts } from "./auditor.ts";
import type { Failover, Recovery } from "./failover.ts";
import type { ClusterLoad } from "./load-cluster.ts";

export interface ClusterReport {
  readonly kind: "cluster";
  /** Whether every check held. */
  readonly ok: boolean;
  readonly checks: readonly Check[];
  readonly options: Report["options"];
  readonly machine: Report["machine"];
  /** The duration of the whole run. */
  readonly seconds: number;
  readonly cluster: {
    readonly nodes: number;
    readonly shards: number;
    readonly replicas: number;
    /** From the start of the processes until all of them served. */
    readonly startMs: number;
  };
  readonly load: ClusterLoad;
  readonly traffic: ClusterTraffic;
  readonly failover: Failover;
  readonly recovery: Recovery;
  readonly audits: AuditCounts;
}

export interface ClusterTraffic {
  readonly seconds: number;
  /** The number of acknowledged commits. */
  readonly commits: number;
  /** Over the whole run, including the cold start and the failover. */
  readonly commitsPerSecond: number;
  /** In the last third, when the traffic before it has warmed the processes up. */
  readonly warmCommitsPerSecond: number;
  /** How many of these commits wrote to more than one shard. */
  readonly crossShardCommits: number;
  readonly flightsMoved: number;
  /** The commits by the node that their client had chosen. */
  readonly commitsByNode: Readonly<Record<string, number>>;
  /** How many transactions were retried after a conflict. */
  readonly retries: number;
  /** The time from the first attempt to the acknowledged commit. It includes retries and the failover. */
  readonly latency: Latency;
  /**
   * The commits without a response at the time of the kill. Clients looked their outcomes up by transaction
   * id.
   */
  readonly inDoubt: { readonly committed: number; readonly aborted: number; readonly unresolved: number };
  /** The number of transactions that clients abandoned, by error code. None of them was applied. */
  readonly givenUp: Readonly<Record<string, number>>;
}
