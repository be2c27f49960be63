/** The names that releases have exported from `@khonsu/cluster`, and that new code should not use. */
export type {
  /** @deprecated Use `CallNode`. */
  CallNode as AskNode,
} from "./directory/directory.ts";
export {
  /** @deprecated Use `COOLDOWN_MS_DEFAULT`. */
  COOLDOWN_MS_DEFAULT as REST_MS_DEFAULT,
  /** @deprecated Use `MigrationRecord`. */
  type MigrationRecord as ShiftRecord,
  /** @deprecated Use `migrationsOf`. */
  migrationsOf as shiftsOf,
} from "./directory/index.ts";
export type {
  /** @deprecated Use `DirectoryRequest`. */
  DirectoryRequest as DirectoryQuestion,
  /** @deprecated Use `DirectoryResponse`. */
  DirectoryResponse as DirectoryAnswer,
} from "./directory/request.ts";
export type {
  /** @deprecated Use `AdvisoryLockLimits`. */
  AdvisoryLockLimits as TurnLimits,
} from "./locks/advisory-locks.ts";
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
export type {
  /** @deprecated Use `PlannedAction`. */
  PlannedAction as Outlook,
} from "./migration/growth/index.ts";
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
