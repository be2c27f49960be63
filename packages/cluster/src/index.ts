/**
 * `@khonsu/cluster`: transactions over shards, each of which is replicated over several nodes.
 *
 * Start at `node/` for how a node is assembled, or at `session/` for how a client commits. Each folder's
 * `index.ts` says what the folder is for and lists its exports.
 */

export {
  type BackupEntry,
  type BackupManifest,
  type BackupOptions,
  type BackupProgress,
  type BackupSink,
  backup,
  backupFrames,
  type RestoreOptions,
  readBackup,
  restore,
  verifyBackup,
} from "./backup/index.ts";
export type { CallNode } from "./directory/directory.ts";
export type { RecordStore } from "./directory/index.ts";
export type { DirectoryRequest, DirectoryResponse } from "./directory/request.ts";
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from "./errors.ts";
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
export type {
  KeyPlacement,
  KeyTable,
  Placement,
} from "./placement/placement.ts";
export type { ClaimRequest } from "./ports/claim-request.ts";
export type { ReplicaIdentity } from "./ports/consensus.ts";
export type {
  CommitCoordinator,
  CommitResult,
  Consensus,
  ConsensusStatus,
  GroupAdmin,
  GroupMembership,
  KnownOutcome,
  LogApplication,
  OpenConsensus,
  PreparedSummary,
  ReplicaStart,
  RescueFacts,
  RescueRequest,
  Serve,
  ShardAccess,
  ShardRequest,
  ShardResponse,
  SharedWith,
  StartMode,
  Transport,
} from "./ports/index.ts";
export type { MemoryEstimate } from "./ports/messages.ts";
export {
  DEFAULT_RETENTION,
  DEFAULT_TIMEOUTS,
  type Retention,
  type SessionTimeouts,
} from "./replica/index.ts";
export { IndexBuilds } from "./replica/index-builds.ts";
export type { MemoryBudget } from "./replica/memory-budget.ts";
export type { UploadLimits } from "./replica/uploads/upload-service.ts";
export {
  type ClusterChange,
  type ClusterCommitEvent,
  type ClusterIndex,
  ClusterSession,
  type ClusterSessionOptions,
  ClusterTable,
  ClusterTransaction,
  type ClusterTransactionOptions,
  type ClusterTransactOptions,
  ClusterWatch,
  type ClusterWatchOptions,
  type ConnectionState,
  type Consistency,
  type LoadOptions,
  type SessionPosition,
  Upload,
  type UploadOptions,
  type WatchPosition,
  type WatchStart,
} from "./session/index.ts";
export type { AssumedOutcome, ShardStatus } from "./shard/index.ts";
export type { Refusal } from "./shard/refusal.ts";
export type { IncomingMigration, Ownership, ShardOwnership } from "./shard/shard-migration.ts";
export type { ChangeMode, Commitment, ShardTransaction } from "./shard/transaction.ts";
export {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
} from "./wire/request-codec.ts";
