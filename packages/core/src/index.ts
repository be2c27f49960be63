/**
 * `@khonsu/core`: an embedded store of Apache Arrow record batches with serializable transactions.
 *
 * Start at `store/store.ts`, which has the class that applications open, and takes each commit from its
 * certification to its acknowledgement. The folder `isolation/` decides which transactions may commit, and
 * `table/` works on the Arrow data.
 */

export type { Store } from "./any-store.ts";
export { concatBatches } from "./arrow/concat.ts";
export {
  type AnyErrorCode,
  type ConflictDetail,
  type ConflictKind,
  type ErrorCode,
  isKhonsuError,
  KhonsuError,
  type KhonsuErrorOptions,
} from "./errors.ts";
export type { Decompress } from "./ipc/stream-message.ts";
export type { IsolationLevel } from "./isolation/open-transactions.ts";
export type { KeyRange } from "./isolation/predicate.ts";
export type { CommitTimestamp } from "./isolation/timestamp.ts";
export type { KeySelection } from "./key.ts";
export type { LiveOptions, LiveQuery, LiveStore } from "./live/live-options.ts";
export { KeyedTable, type TableIndex } from "./row-api/keyed-table.ts";
export { type Row, RowCodec } from "./row-codec/row-codec.ts";
export { type Runtime, systemRuntime } from "./runtime.ts";
export { createdAt, serial, uuid, withDefault } from "./schema/column-defaults.ts";
export {
  type Column,
  type Columns,
  type ColumnType,
  type DefaultedOf,
  date,
  decimal,
  list,
  type OptionalColumn,
  optional,
  type PlainValue,
  struct,
  type ValueOf,
  vector,
  type WithDefault,
} from "./schema/column-types.ts";
export type {
  AnyLength,
  BoundOf,
  Defaulted,
  IfUnknown,
  IndexValues,
  IndexValuesOf,
  Names,
  Selecting,
  Selector,
  TableValues,
  TableValuesOf,
  Unchecked,
  UnknownValues,
  ValuesOf,
} from "./schema/index-values.ts";
export type { PartitionOptions, WantedPartitioning } from "./schema/partitioning.ts";
export type { SomeRowType } from "./schema/row-type.ts";
export {
  type IndexColumns,
  type IndexesOn,
  type IndexOptions,
  type RowOf,
  type RowOfColumns,
  type RowType,
  type RowTypeOptions,
  rowType,
} from "./schema/row-type.ts";
export type {
  Check,
  ColumnDefault,
  Comparison,
  Condition,
  Constant,
  DefaultOptions,
  Reference,
  ReferenceOptions,
  RuleOptions,
  RuleValue,
  TableRules,
} from "./schema/rules.ts";
export { MemoryStorage } from "./storage/memory-storage.ts";
export type {
  CommitRecord,
  LoadOptions,
  LoadProgress,
  Mutation,
  RowsCommitRecord,
  RowsMutation,
  Storage,
  StoredEntry,
} from "./storage/storage.ts";
export type { LeakReport, OpenOptions } from "./store/open-options.ts";
export type { ConflictCounts, Stats } from "./store/stats.ts";
export { Khonsu } from "./store/store.ts";
export { Transaction } from "./store/transaction.ts";
export type { ChangedRowIds, RowTable, TableChunk } from "./table/row-table.ts";
export type { AlterOptions, DefineOptions, TableOptions } from "./table/table-change.ts";
export { check, orElse } from "./transaction/composition.ts";
export type { ConflictResolution } from "./transaction/conflict-policy.ts";
export type { Consistency, TransactionOptions, TransactOptions } from "./transaction/options.ts";
export type { ConflictResolver, WriteConflict } from "./transaction/resolver.ts";
export type {
  IndexContext,
  Inserted,
  NewRow,
  Page,
  PageOptions,
  RangeOptions,
  ReadOptions,
  RowChanges,
  RowTableContext,
  Selected,
  TableDescription,
} from "./transaction/table-api.ts";
export type {
  BatchInput,
  MaybePromise,
  MergeOptions,
  OpenTransaction,
  ScanOptions,
  TransactionContext,
  WriteOptions,
} from "./transaction/transaction-context.ts";
export type { TransactionStatus } from "./transaction/transaction-state.ts";
export type { ChangedPart } from "./watch/watched-keys.ts";
export type { Change, ChangedRows, CommitEvent, Watch, WatchOptions } from "./watch/watcher.ts";
