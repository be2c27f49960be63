/** A node's contribution to the cluster report: its status, without the parts that others know better. */

import type { FunctionDigest } from "../node/metrics/function-metrics.ts";
import type { TrafficSlot } from "../node/metrics/recent-events.ts";
import type { HostedShardStatus, NodeStatus } from "../node/node-status.ts";
import type { PartitionReport, TableReport } from "./cluster-report.ts";

type Reported =
  "node" | "version" | "startedAt" | "ready" | "problems" | "transactions" | "storage" | "memory";

export type PartitionDigest = PartitionReport & Pick<TableReport, "indexes" | "primaryKey">;

export interface NodeDigest extends Pick<NodeStatus, Reported | "warnings" | "appVersion"> {
  readonly format: 1;
  /** The time by the clock of `traffic`. */
  readonly now: number;
  /** The node's own clock, in milliseconds since 1970. */
  readonly date: number;
  readonly traffic: readonly TrafficSlot[];
  /** The other nodes that this node has a link to. */
  readonly reaches: readonly number[];
  /** The replicas on this node. */
  readonly shards: readonly (HostedShardStatus & { readonly shard: number })[];
  /** The largest tables in these replicas. */
  readonly tables?: readonly TableReport[];
  /** All partitions in these replicas. Absent if there are none. */
  readonly partitions?: readonly PartitionDigest[];
  readonly functions?: readonly FunctionDigest[];
}

/** @param time the time by the clock of `traffic` */
export function digestOf(status: NodeStatus, traffic: readonly TrafficSlot[], time = status.now): NodeDigest {
  const { node, version, startedAt, ready, problems, transactions, storage, memory } = status;
  return {
    ...{ format: 1, node, version, startedAt, ready, problems, transactions, storage, memory },
    warnings: status.warnings ?? [],
    ...(status.appVersion !== undefined && { appVersion: status.appVersion }),
    now: time,
    date: status.now,
    traffic,
    reaches: status.members.filter(({ link }) => link === "up").map((member) => member.node),
    shards: status.shards.flatMap(({ here, shard }) => (here === null ? [] : [{ shard, ...here }])),
  };
}

/** The result of querying a node. */
export interface NodeResponse {
  readonly node: number;
  /** The node's response; undefined if it did not respond. */
  readonly digest?: NodeDigest | undefined;
  /** The reason why there is no digest. */
  readonly problem?: string | undefined;
  /** The node's last response, kept while it does not respond. */
  readonly last?: NodeDigest | undefined;
}
