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
export type { DirectoryOutcome, DirectoryRefusal } from "./directory/command.ts";
export type {
  CallNode,
  /** @deprecated Use `CallNode`. */
  CallNode as AskNode,
  DirectoryOptions,
} from "./directory/directory.ts";
export * from "./directory/index.ts";
export {
  /** @deprecated Use `COOLDOWN_MS_DEFAULT`. */
  COOLDOWN_MS_DEFAULT as REST_MS_DEFAULT,
  /** @deprecated Use `MigrationRecord`. */
  type MigrationRecord as ShiftRecord,
  /** @deprecated Use `migrationsOf`. */
  migrationsOf as shiftsOf,
} from "./directory/index.ts";
export type { LeaderSurvey } from "./directory/membership/leader-survey.ts";
export type { NodeRecord, NodeRecordKeeper, OpenedReplica } from "./directory/membership/node-record.ts";
export type {
  DirectoryRequest as DirectoryQuestion,
  DirectoryResponse as DirectoryAnswer,
  GroupChange,
  GroupView,
} from "./directory/request.ts";
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from "./errors.ts";
export type {
  AdvisoryLockLimits,
  /** @deprecated Use `AdvisoryLockLimits`. */
  AdvisoryLockLimits as TurnLimits,
  Footprint,
} from "./locks/advisory-locks.ts";
export * from "./locks/index.ts";
export {
  /** @deprecated Use `ADVISORY_LOCK_KEYS_MAX`. */
  ADVISORY_LOCK_KEYS_MAX as TURN_KEYS_MAX,
  /** @deprecated Use `AdvisoryLockCounters`. */
  type AdvisoryLockCounters as TurnCounters,
  /** @deprecated Use `AdvisoryLockRequest`. */
  type AdvisoryLockRequest as TurnRequest,
  /** @deprecated Use `AdvisoryLocks`. */
  AdvisoryLocks as Turns,
  /** @deprecated Use `AdvisoryLockTable`. */
  AdvisoryLockTable as TurnBoard,
} from "./locks/index.ts";
export * from "./migration/growth/index.ts";
export type { StalledMigration } from "./migration/migration-progress.ts";
export * from "./node/index.ts";
export type { Router } from "./node/router.ts";
export * from "./placement/index.ts";
export * from "./ports/index.ts";
export {
  /** @deprecated Use `KeyMigration`. */
  type KeyMigration as Shift,
  /** @deprecated Use `ServedResponse`. */
  type ServedResponse as Answer,
  /** @deprecated Use `ShardEpoch`. */
  type ShardEpoch as Edition,
  /** @deprecated Use `ShardResponse`. */
  type ShardResponse as ShardAnswer,
  /** @deprecated Use `WATCH_TIMEOUT_MS`. */
  WATCH_TIMEOUT_MS as WATCH_PATIENCE_MS,
} from "./ports/index.ts";
export type { Certification } from "./replica/certifications.ts";
export * from "./replica/index.ts";
export {
  /** @deprecated Use `DEFAULT_TIMEOUTS`. */
  DEFAULT_TIMEOUTS as DEFAULT_PATIENCE,
  /** @deprecated Use `SessionTimeouts`. */
  type SessionTimeouts as Patience,
} from "./replica/index.ts";
export { IndexBuilds } from "./replica/index-builds.ts";
export type {
  LoadSampler,
  /** @deprecated Use `LoadSampler`. */
  LoadSampler as Demand,
  SampledRequest,
  /** @deprecated Use `SampledRequest`. */
  SampledRequest as Asked,
  Touching,
} from "./replica/load-sampler.ts";
export type { MemoryEstimate } from "./replica/memory-estimate.ts";
export type { ShardLog } from "./replica/shard-log.ts";
export type { ShardReplica } from "./replica/shard-replica.ts";
export type { SharedCommits } from "./replica/shared-commits.ts";
export type { SnapshotLeases } from "./replica/snapshot-leases.ts";
export type { UploadLimits } from "./replica/uploads/upload-service.ts";
export type {
  WriteThrottle,
  /** @deprecated Use `WriteThrottle`. */
  WriteThrottle as WriteBrake,
} from "./replica/write-throttle.ts";
export type { ClusterTable } from "./session/cluster-table.ts";
export * from "./session/index.ts";
export type { Capture } from "./shard/capture.ts";
export type { Resolved } from "./shard/certify.ts";
export type { ChangedKey, ChangeSet, ChangesResult } from "./shard/changes.ts";
export type {
  MigrationCommand,
  /** @deprecated Use `MigrationCommand`. */
  MigrationCommand as ShiftCommand,
  ReceivedVersion,
} from "./shard/command.ts";
export type { Footprint as LockFootprint, RowFootprint } from "./shard/footprint.ts";
export type {
  /** @deprecated Use `HomeResponse`. */
  HomeResponse as HomeAnswer,
} from "./shard/index.ts";
export * from "./shard/index.ts";
export type { LockTable, Obstacle } from "./shard/lock-table.ts";
export type {
  EpochRefusal,
  /** @deprecated Use `EpochRefusal`. */
  EpochRefusal as EditionRefusal,
} from "./shard/read.ts";
export type { RecentCommits } from "./shard/recent-changes.ts";
export type { DroppedRows } from "./shard/row-conflicts.ts";
export type { Origin, RowsChange } from "./shard/rows-change.ts";
export type {
  Closing,
  Coming,
  Moved,
  ShardMigration,
  /** @deprecated Use `ShardMigration`. */
  ShardMigration as Shifting,
  ShardMigrationState,
  /** @deprecated Use `ShardMigrationState`. */
  ShardMigrationState as ShiftingState,
  Standing,
  Standings,
} from "./shard/shard-migration.ts";
export type { RowRules } from "./shard/shard-value.ts";
export type { FoundRows } from "./shard/tables/table-queries.ts";
export type { ValueSummary } from "./shard/tables/table-summary.ts";
export type { Baseline, RowsRead, RowsStep, UploadReference } from "./shard/transaction.ts";
export type { UploadPiece } from "./shard/uploads/uploads.ts";
export type { RestoredVersion, Versions } from "./shard/versions.ts";
export * from "./time/index.ts";
export { decodeCheckpoint, encodeCheckpoint } from "./wire/checkpoint-codec.ts";
export { assertAddressed, decodeCommand, encodeCommand } from "./wire/command-codec.ts";
export {
  type CoordinatorRequest,
  decodeCommitResult,
  decodeCoordinatorRequest,
  encodeCommitResult,
  encodeCoordinatorRequest,
} from "./wire/coordinator-codec.ts";
export { decodeKeyLayout, encodeKeyLayout } from "./wire/migration-codec.ts";
export {
  decodeShardRequest,
  decodeShardResponse,
  /** @deprecated Use `decodeShardResponse`. */
  decodeShardResponse as decodeShardAnswer,
  encodeShardRequest,
  encodeShardResponse,
  /** @deprecated Use `encodeShardResponse`. */
  encodeShardResponse as encodeShardAnswer,
} from "./wire/request-codec.ts";
