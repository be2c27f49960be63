/** The names that releases have exported from `@khonsu/cluster`, and that new code should not use. */
import { type Field, required } from "./protobuf/codec.ts";

export {
  /** @deprecated Use `restore`, which groups the values itself. */
  groupForRestore,
} from "./backup/backup-values.ts";
export type {
  /** @deprecated Use `CallNode`. */
  CallNode as AskNode,
} from "./directory/directory.ts";
export { shiftsOf } from "./directory/migration-changes.ts";
export type {
  /** @deprecated Use `DirectoryRequest`. */
  DirectoryRequest as DirectoryQuestion,
  /** @deprecated Use `DirectoryResponse`. */
  DirectoryResponse as DirectoryAnswer,
} from "./directory/request.ts";
export {
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  ADVISORY_LOCK_KEYS_MAX,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Admission,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type AdvisoryLockCounters,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type AdvisoryLockLimits,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type AdvisoryLockRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  AdvisoryLocks,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  AdvisoryLockTable,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Applied,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  assertAddressed,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type BackupValue,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Baseline,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  backoff,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Capture,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Certification,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Certified,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ChangedKey,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ChangeSet,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ChangesResult,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type CheckpointEntry,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Closing,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  COOLDOWN_MS_DEFAULT,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Command,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Commitment,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type CommitRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ComparisonReport,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type CoordinatorDriver,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type CoordinatorRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  changesDefinition,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  DIRECTORY_GROUP,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DigestRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  Directory,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DirectoryCommand,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DirectoryOptions,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DirectoryOutcome,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  DirectoryPlacement,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DirectoryRefusal,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DirectoryRefusalCode,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DirectoryState,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type DroppedRows,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  decodeCheckpoint,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  decodeCommand,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  decodeCommitResult,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  decodeCoordinatorRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  decodeKeyLayout,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  EarliestTimer,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type EpochRefusal,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  encodeCheckpoint,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  encodeCommand,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  encodeCommitResult,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  encodeCoordinatorRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  encodeKeyLayout,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Footprint,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type FoundRows,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type GroupChange,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type GroupMove,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type GroupRecord,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type GroupView,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type GrowthPolicy,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type GrowthReport,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type HomeResponse,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  HybridClock,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Install,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type KeyLayout,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  KeyMap,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type KeyMapOptions,
  /** @deprecated Use `KeyOperation` of `@khonsu/cluster/internal`. */
  type KeyOperation as Operation,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type KeyTable,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  LATEST_VERSION,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type LeaderSurvey,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  LiveKeyMap,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type LoadSampler,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type LockFootprint,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type LockTable,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  MAX_AHEAD_DEFAULT_MS,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  MERGE_VERSION,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Member,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type MemberState,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type MergeBy,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type MergeStep,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type MigrationCommand,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type MigrationRecord,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Moved,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  mergeCommitments,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  migrationsOf,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type NamedResolution,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  NODE_MAX_AHEAD_MS,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type NodeRecord,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type NodeRecordKeeper,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type NodeUsage,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  newestIdentities,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Obstacle,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type OpenedReplica,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Origin,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  openStoppedNode,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type PointRead,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Prepared,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  pause,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  piecesOf,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RangeRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RangeResult,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  REPLICAS_DEFAULT,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  REPLICAS_MAX,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReadEntry,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReadRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReadResult,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReadTime,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReceivedVersion,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RecentCommits,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Refusal,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RemovedShard,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  ReplicaComparison,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReplicaComparisonOptions,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReplicaIdentity,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReplicaMismatch,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ReplicaUsage,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Resolved,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ResolvedConflicts,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RestoredVersion,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  ROWS_VERSION,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Router,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RowFootprint,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RowsChange,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RowsRead,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type RowsStep,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  readAt,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  readNewest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  readValues,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  relationOf,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type SampledRequest,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type SeenStart,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ServedResponse,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  SHARD_BYTES_DEFAULT,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  SHARDS_DEFAULT,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  SHARDS_MAX,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardCapture,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardChange,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardCheckpoint,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardEpoch,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardLog,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardMigration,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardMigrationState,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardRecord,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardReplica,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  ShardStateMachine,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ShardTransaction,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  ShardValue,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type SharedCommits,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type SmallValue,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type SnapshotLeases,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Span,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type StalledMigration,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Starts,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type StoppedNode,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type StoppedNodeOptions,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  shardsOf,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  spareShards,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  stateHash,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  summaryOf,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Touching,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  tablesToBackUp,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type UploadLimits,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type UploadPiece,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type UploadReference,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  untilBeat,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  uploadApplyMs,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Validation,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ValidationResult,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ValueHead,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ValueOptions,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type ValueSummary,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type VersionIdentity,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Versions,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  validate,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  WATCH_TIMEOUT_MS,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  WIDENING_VERSION,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type Write,
  /** @deprecated Moved to `@khonsu/cluster/internal`. */
  type WriteThrottle,
} from "./internal.ts";
export type {
  /** @deprecated Use `PlannedAction`. */
  PlannedAction as Outlook,
} from "./migration/growth/index.ts";
export {
  /** @deprecated Use `COOLDOWN_MS_DEFAULT`. */
  COOLDOWN_MS_DEFAULT as REST_MS_DEFAULT,
} from "./placement/cluster-layout.ts";
export type {
  Shift,
  /** @deprecated Use `KeyMove`. */
  Shift as KeyMigration,
  ShiftRecord,
} from "./placement/key-layout.ts";
export {
  /** @deprecated Use `ADVISORY_LOCK_KEYS_MAX`. */
  ADVISORY_LOCK_KEYS_MAX as TURN_KEYS_MAX,
  /** @deprecated Use `AdvisoryLockRequest`. */
  type AdvisoryLockRequest as TurnRequest,
} from "./ports/advisory-lock-request.ts";
export {
  /** @deprecated Use `ServedResponse`. */
  type ServedResponse as Answer,
  /** @deprecated Use `ShardEpoch`. */
  type ShardEpoch as Edition,
  /** @deprecated Use `ShardResponse`. */
  type ShardResponse as ShardAnswer,
  /** @deprecated Use `WATCH_TIMEOUT_MS`. */
  WATCH_TIMEOUT_MS as WATCH_PATIENCE_MS,
} from "./ports/index.ts";
export {
  /** @deprecated Use `DEFAULT_TIMEOUTS`. */
  DEFAULT_TIMEOUTS as DEFAULT_PATIENCE,
  /** @deprecated Use `SessionTimeouts`. */
  type SessionTimeouts as Patience,
} from "./replica/index.ts";
export type {
  /** @deprecated Use `LoadSampler`. */
  LoadSampler as Demand,
  /** @deprecated Use `SampledRequest`. */
  SampledRequest as Asked,
} from "./replica/load-sampler.ts";
export type {
  /** @deprecated Use `AdvisoryLockLimits`. */
  AdvisoryLockLimits as TurnLimits,
} from "./replica/locks/advisory-locks.ts";
export {
  /** @deprecated Use `AdvisoryLockCounters`. */
  type AdvisoryLockCounters as TurnCounters,
  /** @deprecated Use `AdvisoryLocks`. */
  AdvisoryLocks as Turns,
  /** @deprecated Use `AdvisoryLockTable`. */
  AdvisoryLockTable as TurnBoard,
} from "./replica/locks/index.ts";
export type {
  /** @deprecated Use `WriteThrottle`. */
  WriteThrottle as WriteBrake,
} from "./replica/write-throttle.ts";
export type {
  /** @deprecated Use `MigrationCommand`. */
  MigrationCommand as ShiftCommand,
} from "./shard/command.ts";
export type {
  /** @deprecated Use `HomeResponse`. */
  HomeResponse as HomeAnswer,
} from "./shard/index.ts";
export type {
  /** @deprecated Use `EpochRefusal`. */
  EpochRefusal as EditionRefusal,
} from "./shard/read.ts";
export type {
  /** @deprecated Use `IncomingMigration`. */
  IncomingMigration as Coming,
  /** @deprecated Use `Ownership`. */
  Ownership as Standing,
  /** @deprecated Use `ShardMigration`. */
  ShardMigration as Shifting,
  /** @deprecated Use `ShardMigrationState`. */
  ShardMigrationState as ShiftingState,
  /** @deprecated Use `ShardOwnership`. */
  ShardOwnership as Standings,
} from "./shard/shard-migration.ts";
export type {
  /** @deprecated Use `ChangeMode`. */
  ChangeMode as RowRules,
} from "./shard/transaction.ts";
export {
  /** @deprecated Use `decodeShardResponse`. */
  decodeShardResponse as decodeShardAnswer,
  /** @deprecated Use `encodeShardResponse`. */
  encodeShardResponse as encodeShardAnswer,
} from "./wire/request-codec.ts";

/** @deprecated Use `WireWriter.presentDouble` and `WireReader.double`. */
export function double(number: number): Field<number> {
  return {
    numbers: [number],
    absent: 0,
    write: (writer, value) => {
      if (value !== 0) writer.presentDouble(number, value);
    },
    read: (reader) => reader.double(),
  };
}

/** @deprecated Use `WireWriter.presentDouble` and `WireReader.double`. */
export function presentDouble(number: number): Field<number> {
  return { ...required(double(number)), write: (writer, value) => writer.presentDouble(number, value) };
}

/** @deprecated Set `isOmitted` in the field. */
export function omitted<T>(field: Field<T | undefined>): Field<T | undefined> {
  return { ...field, isOmitted: true };
}
