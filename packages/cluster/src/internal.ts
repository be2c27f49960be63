/** `@khonsu/cluster/internal`: what only the packages of Khonsu use. It may change in any release. */

export { keysToBackUp, listPartitions } from "./backup/backup-frames.ts";
export type { ValueHead, ValueOptions } from "./backup/backup-values.ts";
export {
  type BackupValue,
  openStoppedNode,
  piecesOf,
  readValues,
  type SmallValue,
  type StoppedNode,
  type StoppedNodeOptions,
  tablesToBackUp,
} from "./backup/index.ts";
export { jobTablesLast } from "./backup/job-tables-last.ts";
export {
  lacksRows,
  missingPartitionsText,
  type PartitionedTable,
  partitionedTables,
  type StoredHead,
} from "./backup/partitioned-tables.ts";
export { type BackupSurvey, surveyBackup } from "./backup/read-backup.ts";
export { type PlanOptions, planRestore, setAside } from "./backup/reconcile/restore-plan.ts";
export { restoreValues } from "./backup/restore.ts";
export { completePartitions, incompleteTables } from "./backup/restore-partitions.ts";
export { type RestoredStore, verifyRestore } from "./backup/restore-rules.ts";
export {
  type ComparisonReport,
  ReplicaComparison,
  type ReplicaComparisonOptions,
  type ReplicaMismatch,
} from "./comparison/index.ts";
export type { CoordinatorDriver } from "./coordination/coordinator-driver.ts";
export type { DirectoryOutcome, DirectoryRefusal } from "./directory/command.ts";
export type { DirectoryOptions } from "./directory/directory.ts";
export {
  type Admission,
  DIRECTORY_GROUP,
  Directory,
  type DirectoryCommand,
  DirectoryPlacement,
  type DirectoryState,
  type GroupMove,
  type GroupRecord,
  type GrowthPolicy,
  type Member,
  type MemberState,
  type MigrationRecord,
  migrationsOf,
  relationOf,
  type SeenStart,
  type Starts,
  shardsOf,
  spareShards,
} from "./directory/index.ts";
export type { LeaderSurvey } from "./directory/membership/leader-survey.ts";
export type { NodeRecord, NodeRecordKeeper, OpenedReplica } from "./directory/membership/node-record.ts";
export type { GroupChange, GroupView, NodeUsage, ReplicaUsage } from "./directory/request.ts";
export type { DirectoryRefusalCode } from "./errors.ts";
export type { GrowthReport } from "./migration/growth/index.ts";
export type { StalledMigration } from "./migration/migration-progress.ts";
export type { ShardChange } from "./migration/plan-migration.ts";
export { LedKeys } from "./node/led-keys.ts";
export type { Router } from "./node/router.ts";
export {
  COOLDOWN_MS_DEFAULT,
  REPLICAS_DEFAULT,
  REPLICAS_MAX,
  SHARD_BYTES_DEFAULT,
  SHARDS_DEFAULT,
  SHARDS_MAX,
} from "./placement/cluster-layout.ts";
export { KeyMap, type KeyMapOptions, LiveKeyMap } from "./placement/index.ts";
export type {
  KeyLayout,
  KeyMigration,
  RemovedShard,
  Span,
} from "./placement/key-layout.ts";
export type { KeyTable } from "./placement/placement.ts";
export type { Footprint } from "./ports/advisory-lock-request.ts";
export {
  ADVISORY_LOCK_KEYS_MAX,
  type AdvisoryLockRequest,
} from "./ports/advisory-lock-request.ts";
export {
  type CommitRequest,
  type DigestRequest,
  isSentOnce,
  type ReadTime,
  type ReplicaIdentity,
  type ServedResponse,
  type ShardEpoch,
  WATCH_TIMEOUT_MS,
} from "./ports/index.ts";
export type { CoordinatorRequest, ShardClient } from "./ports/shard-access.ts";
export { SLOW_BYTES_PER_MS } from "./ports/transfer-time.ts";
export type { Certification } from "./replica/certifications.ts";
export type { LoadSampler, SampledRequest, Touching } from "./replica/load-sampler.ts";
export type { AdvisoryLockLimits } from "./replica/locks/advisory-locks.ts";
export {
  type AdvisoryLockCounters,
  AdvisoryLocks,
  AdvisoryLockTable,
} from "./replica/locks/index.ts";
export type { ShardLog } from "./replica/shard-log.ts";
export type { ShardReplica } from "./replica/shard-replica.ts";
export type { SharedCommits } from "./replica/shared-commits.ts";
export type { SnapshotLeases } from "./replica/snapshot-leases.ts";
export type { UploadLimits } from "./replica/uploads/upload-service.ts";
export type { WriteThrottle } from "./replica/write-throttle.ts";
export type { Capture } from "./shard/capture.ts";
export type { Resolved } from "./shard/certify.ts";
export type { ChangedKey, ChangeSet, ChangesResult } from "./shard/changes.ts";
export type { MigrationCommand, ReceivedVersion } from "./shard/command.ts";
export type { LockFootprint, RowFootprint } from "./shard/footprint.ts";
export {
  type Applied,
  type Certified,
  type CheckpointEntry,
  type Command,
  type Commitment,
  changesDefinition,
  type DroppedRows,
  type FoundRows,
  type HomeResponse,
  type Install,
  type KeyOperation,
  LATEST_VERSION,
  MERGE_VERSION,
  type MergeBy,
  type MergeStep,
  mergeCommitments,
  type NamedResolution,
  newestIdentities,
  type PointRead,
  type Prepared,
  type RangeRequest,
  type RangeResult,
  type ReadEntry,
  type ReadRequest,
  type ReadResult,
  type Refusal,
  type ResolvedConflicts,
  ROWS_VERSION,
  type RowsChange,
  type RowsRead,
  type RowsStep,
  readAt,
  readNewest,
  type ShardCapture,
  type ShardCheckpoint,
  type ShardRecord,
  ShardStateMachine,
  type ShardTransaction,
  ShardValue,
  summaryOf,
  uploadApplyMs,
  type Validation,
  type ValidationResult,
  type VersionIdentity,
  validate,
  WIDENING_VERSION,
  type Write,
} from "./shard/index.ts";
export type { LockTable, Obstacle } from "./shard/lock-table.ts";
export type { EpochRefusal } from "./shard/read.ts";
export type { RecentCommits } from "./shard/recent-changes.ts";
export type { Origin } from "./shard/rows-change.ts";
export type { Closing, Moved, ShardMigration, ShardMigrationState } from "./shard/shard-migration.ts";
export type { ValueSummary } from "./shard/tables/table-summary.ts";
export type { Baseline, UploadReference } from "./shard/transaction.ts";
export type { UploadPiece } from "./shard/uploads/uploads.ts";
export type { RestoredVersion, Versions } from "./shard/versions.ts";
export {
  backoff,
  EarliestTimer,
  HybridClock,
  MAX_AHEAD_DEFAULT_MS,
  NODE_MAX_AHEAD_MS,
  pause,
  untilBeat,
} from "./time/index.ts";
export { decodeCheckpoint, encodeCheckpoint } from "./wire/checkpoint-codec.ts";
export { assertAddressed, decodeCommand, encodeCommand } from "./wire/command-codec.ts";
export {
  decodeCommitResult,
  decodeCoordinatorRequest,
  decodeKeyLayout,
  encodeCommitResult,
  encodeCoordinatorRequest,
  encodeKeyLayout,
  pooledCoordinatorRequest,
  pooledShardRequest,
  pooledShardResponse,
} from "./wire/request-codec.ts";
export { stateHash } from "./wire/state-hash.ts";
