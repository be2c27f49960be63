// The package's exports for programs that embed a node.

export { NodeError, type NodeErrorCode } from "./node/config/errors.ts";
export type { NodeConfig, NodeConfigInput } from "./node/config/schema.ts";
export type { HttpRoute } from "./node/http/http-routes.ts";
export type {
  ClockStatus,
  HostedShardStatus,
  MemberStatus,
  MemoryStatus,
  NodeStatus,
  PlacementStatus,
  Quantiles,
  ReplicaRole,
  ShardStatusReport,
  ShardUsage,
  StorageStatus,
  TransactionCounters,
} from "./node/node-status.ts";
export type { RunningNode } from "./node/running-node.ts";
// The status page that `khonsu serve` shows. An embedded node serves it if it is passed as one of its
// `pages`.
export { statusPage } from "./page/serve-page.ts";
export { type StartNodeOptions, startNode } from "./server/start-node.ts";
