/**
 * `@khonsu/cluster`: transactions over shards, each of which is replicated over several nodes.
 *
 * Start at `node/` for how a node is assembled, or at `session/` for how a client commits. Each folder's
 * `index.ts` says what the folder is for and lists its exports.
 */

export type { ValueHead, ValueOptions } from "./backup/backup-values.ts";
export * from "./backup/index.ts";
export * from "./comparison/index.ts";
export type { CoordinatorDriver } from "./coordination/coordinator-driver.ts";
export * from "./deprecated.ts";
export type { DirectoryOutcome, DirectoryRefusal } from "./directory/command.ts";
export type { CallNode, DirectoryOptions } from "./directory/directory.ts";
export * from "./directory/index.ts";
export type { LeaderSurvey } from "./directory/membership/leader-survey.ts";
export type { NodeRecord, NodeRecordKeeper, OpenedReplica } from "./directory/membership/node-record.ts";
export type { DirectoryRequest, DirectoryResponse, GroupChange, GroupView } from "./directory/request.ts";
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from "./errors.ts";
export type { AdvisoryLockLimits, Footprint } from "./locks/advisory-locks.ts";
export * from "./locks/index.ts";
export * from "./migration/growth/index.ts";
export type { StalledMigration } from "./migration/migration-progress.ts";
export * from "./node/index.ts";
export type { Router } from "./node/router.ts";
export * from "./placement/index.ts";
export * from "./ports/index.ts";
export type { CoordinatorRequest } from "./ports/shard-access.ts";
export type { Certification } from "./replica/certifications.ts";
export * from "./replica/index.ts";
export { IndexBuilds } from "./replica/index-builds.ts";
export type { LoadSampler, SampledRequest, Touching } from "./replica/load-sampler.ts";
export type { MemoryBudget, MemoryEstimate } from "./replica/memory-estimate.ts";
export type { ShardLog } from "./replica/shard-log.ts";
export type { ShardReplica } from "./replica/shard-replica.ts";
export type { SharedCommits } from "./replica/shared-commits.ts";
export type { SnapshotLeases } from "./replica/snapshot-leases.ts";
export type { UploadLimits } from "./replica/uploads/upload-service.ts";
export type { WriteThrottle } from "./replica/write-throttle.ts";
export * from "./session/index.ts";
export type { Capture } from "./shard/capture.ts";
export type { Resolved } from "./shard/certify.ts";
export type { ChangedKey, ChangeSet, ChangesResult } from "./shard/changes.ts";
export type { MigrationCommand, ReceivedVersion } from "./shard/command.ts";
export type { Footprint as LockFootprint, RowFootprint } from "./shard/footprint.ts";
export * from "./shard/index.ts";
export type { LockTable, Obstacle } from "./shard/lock-table.ts";
export type { EpochRefusal } from "./shard/read.ts";
export type { RecentCommits } from "./shard/recent-changes.ts";
export type { DroppedRows } from "./shard/row-conflicts.ts";
export type { Origin, RowsChange } from "./shard/rows-change.ts";
export type {
  Closing,
  IncomingMigration,
  Moved,
  Ownership,
  ShardMigration,
  ShardMigrationState,
  ShardOwnership,
} from "./shard/shard-migration.ts";
export type { FoundRows } from "./shard/tables/table-queries.ts";
export type { ValueSummary } from "./shard/tables/table-summary.ts";
export type { Baseline, ChangeMode, RowsRead, RowsStep, UploadReference } from "./shard/transaction.ts";
export type { UploadPiece } from "./shard/uploads/uploads.ts";
export type { RestoredVersion, Versions } from "./shard/versions.ts";
export * from "./time/index.ts";
export { decodeCheckpoint, encodeCheckpoint } from "./wire/checkpoint-codec.ts";
export { assertAddressed, decodeCommand, encodeCommand } from "./wire/command-codec.ts";
export {
  decodeCommitResult,
  decodeCoordinatorRequest,
  decodeKeyLayout,
  decodeShardRequest,
  decodeShardResponse,
  encodeCommitResult,
  encodeCoordinatorRequest,
  encodeKeyLayout,
  encodeShardRequest,
  encodeShardResponse,
} from "./wire/request-codec.ts";
