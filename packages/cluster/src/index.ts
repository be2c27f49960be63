/**
 * `@khonsu/cluster`: transactions over shards, each of which is replicated over several nodes.
 *
 * Start at `node/` for how a node is assembled, or at `session/` for how a client commits. Each folder's
 * `index.ts` says what the folder is for and lists its exports.
 */

export {
  type BackupManifest,
  type BackupOptions,
  type BackupProgress,
  type BackupSink,
  backup,
  type RestoreOptions,
  restore,
} from "./backup/index.ts";
export type { RecordStore } from "./directory/index.ts";
export {
  ClusterError,
  type ClusterErrorCode,
  type ClusterErrorOptions,
  type DirectoryRefusalCode,
} from "./errors.ts";
export {
  ClusterMember,
  type ClusterMemberOptions,
} from "./member/index.ts";
export type { PlannedAction } from "./migration/growth/index.ts";
export { ClusterNode, type ClusterNodeOptions } from "./node/index.ts";
export type { ClusterLayout } from "./placement/cluster-layout.ts";
export { ShardMapPlacement, type ShardMapPlacementOptions } from "./placement/index.ts";
export type { KeyLayout, KeyMigration, RemovedShard, Span } from "./placement/key-layout.ts";
export type { KeyMapOptions } from "./placement/key-map.ts";
export type { KeyTable, Placement } from "./placement/placement.ts";
export type { ReplicaIdentity } from "./ports/consensus.ts";
export type {
  CommitCoordinator,
  CommitResult,
  Consensus,
  ConsensusStatus,
  GroupAdmin,
  GroupMembership,
  LogApplication,
  OpenConsensus,
  ReplicaStart,
  ShardRequest,
  ShardResponse,
  StartMode,
  Transport,
} from "./ports/index.ts";
export type { MemoryEstimate } from "./ports/messages.ts";
export type { Retention, SessionTimeouts } from "./replica/index.ts";
export type { UploadLimits } from "./replica/uploads/upload-service.ts";
export {
  type ClusterChange,
  type ClusterCommitEvent,
  type ClusterIndex,
  ClusterSession,
  ClusterTable,
  ClusterTransaction,
  type ClusterTransactionOptions,
  type ClusterTransactOptions,
  ClusterWatch,
  type ClusterWatchOptions,
  type SessionPosition,
  type TransferOptions,
  Upload,
  type UploadOptions,
  type WatchPosition,
  type WatchStart,
} from "./session/index.ts";
export type { ShardStatus } from "./shard/index.ts";
export type { Refusal } from "./shard/refusal.ts";
export type { Commitment, ShardTransaction } from "./shard/transaction.ts";
export {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
} from "./wire/request-codec.ts";
