/** `@khonsu/cluster/internal`: what only the packages of Khonsu use. It may change in any release. */

export { keysToBackUp, listPartitions } from "./backup/backup-frames.ts";
export {
  type BackupEntry,
  type BackupValue,
  backupFrames,
  openStoppedNode,
  readBackup,
  readValues,
  type StoppedNode,
  tablesToBackUp,
  verifyBackup,
} from "./backup/index.ts";
export { jobTablesLast } from "./backup/job-tables-last.ts";
export {
  lacksRows,
  missingPartitionsText,
  type PartitionedTable,
  partitionedTables,
} from "./backup/partitioned-tables.ts";
export { type BackupSurvey, surveyBackup } from "./backup/read-backup.ts";
export { type PlanOptions, planRestore, setAside } from "./backup/reconcile/restore-plan.ts";
export { restoreValues } from "./backup/restore.ts";
export { completePartitions, incompleteTables } from "./backup/restore-partitions.ts";
export { verifyRestore } from "./backup/restore-rules.ts";
export { ReplicaComparison, type ReplicaMismatch } from "./comparison/index.ts";
export {
  DIRECTORY_GROUP,
  Directory,
  type DirectoryState,
  type Member,
  migrationsOf,
  relationOf,
  type SeenStart,
  type Starts,
  shardsOf,
  spareShards,
} from "./directory/index.ts";
export type { GrowthReport } from "./migration/growth/index.ts";
export type { ShardChange } from "./migration/plan-migration.ts";
export { LedKeys } from "./node/led-keys.ts";
export {
  COOLDOWN_MS_DEFAULT,
  REPLICAS_DEFAULT,
  REPLICAS_MAX,
  SHARD_BYTES_DEFAULT,
  SHARDS_DEFAULT,
  SHARDS_MAX,
} from "./placement/cluster-layout.ts";
export { KeyMap, LiveKeyMap } from "./placement/index.ts";
export type { KeyPlacement } from "./placement/placement.ts";
export { ADVISORY_LOCK_KEYS_MAX } from "./ports/advisory-lock-request.ts";
export {
  type CommitRequest,
  isSentOnce,
  type ReplicaIdentity,
  type Serve,
  type ServedResponse,
  type ShardAccess,
  WATCH_TIMEOUT_MS,
} from "./ports/index.ts";
export type { CoordinatorRequest } from "./ports/shard-access.ts";
export { SLOW_BYTES_PER_MS } from "./ports/transfer-time.ts";
export { IndexBuilds } from "./replica/index-builds.ts";
export { AdvisoryLockTable } from "./replica/locks/index.ts";
export type { ShardLog } from "./replica/shard-log.ts";
export type { ConnectionState } from "./session/index.ts";
export {
  type Applied,
  type Command,
  type Commitment,
  changesDefinition,
  type KeyOperation,
  LATEST_VERSION,
  type MergeBy,
  mergeCommitments,
  type NamedResolution,
  type ReadResult,
  type Refusal,
  readAt,
  readNewest,
  type ShardRecord,
  ShardStateMachine,
  type ShardTransaction,
  ShardValue,
  summaryOf,
  uploadApplyMs,
  validate,
  type Write,
} from "./shard/index.ts";
export { backoff, EarliestTimer, HybridClock, pause, untilBeat } from "./time/index.ts";
export type { Rows } from "./values/rows.ts";
export { toBatch } from "./values/stored-value.ts";
export { applyTableChange, definitionOf } from "./values/table-writes.ts";
export { decodeCheckpoint, encodeCheckpoint } from "./wire/checkpoint-codec.ts";
export { decodeCommand, encodeCommand } from "./wire/command-codec.ts";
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
