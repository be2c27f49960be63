/**
 * The shard: a deterministic state machine over a log. It has no clock, no network and no timer.
 *
 * `state-machine.ts` applies the commands of `command.ts`. `certify.ts` decides whether a transaction may
 * commit, `lock-table.ts` holds the keys of prepared transactions, and `versions.ts` keeps the committed
 * values, those of tables in `table-version.ts`. `read.ts`, `validate.ts` and `changes.ts` serve queries on
 * the applied state.
 */

export type { HomeResponse } from "./blockers.ts";
export type { Certified, Install } from "./certify.ts";
export type { Command, ShardRecord } from "./command.ts";
export {
  LATEST_VERSION,
  MERGE_VERSION,
  ROWS_VERSION,
  WIDENING_VERSION,
} from "./feature-versions.ts";
export {
  newestIdentities,
  type RangeRequest,
  type RangeResult,
  type ReadEntry,
  type ReadRequest,
  type ReadResult,
  readAt,
  readNewest,
} from "./read.ts";
export type { Refusal } from "./refusal.ts";
export type { AssumedOutcome } from "./rescue.ts";
export type { DroppedRows } from "./row-conflicts.ts";
export type { RowsChange } from "./rows-change.ts";
export {
  type Applied,
  type CheckpointEntry,
  type Prepared,
  type ResolvedConflicts,
  type ShardCapture,
  type ShardCheckpoint,
  ShardStateMachine,
  type ShardStatus,
} from "./state-machine.ts";
export type { FoundRows } from "./tables/table-queries.ts";
export { summaryOf } from "./tables/table-summary.ts";
export {
  type Commitment,
  changesDefinition,
  type KeyOperation,
  type MergeBy,
  type MergeStep,
  mergeCommitments,
  type NamedResolution,
  type PointRead,
  type RowsRead,
  type RowsStep,
  type ShardTransaction,
  type VersionIdentity,
  type Write,
} from "./transaction.ts";
export { uploadApplyMs } from "./uploads/payloads.ts";
export { type Validation, type ValidationResult, validate } from "./validate.ts";
export { ShardValue } from "./values/shard-value.ts";
