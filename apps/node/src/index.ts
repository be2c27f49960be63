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

// For those who supply a consensus or a transport between nodes.

export type { ClusterSecret, TlsIdentity } from "@khonsu/transport-connect/internal";
export type {
  ConsensusContext,
  CreateConsensus,
  GroupError,
  GroupReport,
  NodeConsensus,
} from "./node/consensus/node-consensus.ts";
export type { NodeLog } from "./node/logger.ts";
export type { NodePlugin } from "./node/plugin.ts";
export type {
  CreateTransport,
  LinkStatus,
  MessageOptions,
  NodeTransport,
  TransportContext,
} from "./node/transport/node-transport.ts";
