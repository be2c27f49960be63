/**
 * The entry point `@khonsu/core/tables`: the rules of tables, for the other kinds of store in this project.
 * A shard and a thread's replica call them to check and apply a change, and to decide whether it affects a
 * read. The entry point is not meant for applications, and may change in any release.
 */

export { type Flow, run as runFlow, wait } from "./access/flow.ts";
export { HEAP_BYTES, type HeapGuard, heapOfRows } from "./access/heap-use.ts";
export { appendedDifference, writtenDifference, writtenKeys } from "./access/own-difference.ts";
export { LOOKUPS_MAX, type TableAccess } from "./access/table-access.ts";
export type { IndexedTable, TableGuards } from "./access/table-guards.ts";
export { type ListOptions, type StoredKey, selectionOf, type TableSummary } from "./access/table-listing.ts";
export { describeTable, rowTypeOf, type TableMetadata } from "./access/table-metadata.ts";
export { isDeclaredAs, openDeclared, type TableStore } from "./access/table-store.ts";
export { batchOfColumns, emptyBatchOf } from "./arrow/batch-of-columns.ts";
export { declaredSchema } from "./arrow/dictionaries/index-types.ts";
export { areInterchangeable, doRowsFit } from "./arrow/schema.ts";
export { bytesOfCell, cellOfText, isSameCell, textOfCell } from "./cells/cell.ts";
export { cellsOfRow, cellTypeOf } from "./cells/cell-types.ts";
export { cellValuesOf } from "./cells/cell-values.ts";
export { checkUniqueKeys, isBulk, isHeavy } from "./engine/batch-rows.ts";
export { decimalOfCell } from "./engine/cells/decimal-text.ts";
export { emptyTable } from "./engine/empty-table.ts";
export { batchOfProjected } from "./engine/projected-rows.ts";
export { differenceSince, type TableVersion } from "./engine/seen-versions.ts";
export { sqlDefaultColumn, sqlDefaultOf, sqlDefaultPositions } from "./engine/sql-defaults.ts";
export { positionsOfRows, type TableDifference } from "./engine/table-difference.ts";
export { batchesOfContents, indexingKeys } from "./engine/value.ts";
export { checkTableKey } from "./key.ts";
export {
  isHiddenFrom,
  isPartitionKey,
  PARTITION_PREFIX,
  PARTITIONS_END,
  partitionKey,
  partitionKeys,
  partitionNameOf,
  tableOfKey,
} from "./partition-key.ts";
export { keysToRead } from "./partitions/partition-keys.ts";
export { joinPartitions, listWithPartitions } from "./partitions/partitioned-values.ts";
export { writeRows } from "./partitions/write-rows.ts";
export type { BatchAccess, FindRows } from "./row-api/batch-access.ts";
export { BatchTable, eachKey, keyIndexOf } from "./row-api/batch-table.ts";
export { CellTable } from "./row-api/cell-table.ts";
export { checkRow, type HandleStore } from "./row-api/keyed-table.ts";
export { columnsIn } from "./row-api/range-query.ts";
export {
  loadRows,
  orEmpty,
  type StagedRows,
  stageRows,
  type TransferOptions,
  type UploadingStore,
  versionOfValue,
} from "./row-api/table-transfer.ts";
export {
  aboveStored,
  type ClusterInternals,
  clusterInternalsOf,
  internalsOf,
  offeredInternalsOf,
  type RemoteAccess,
  type TransactionInternals,
  verifyReferences,
  type Wait,
} from "./row-api/transaction-internals.ts";
export {
  columnsOfKey,
  inferredKey,
  isInferredKey,
  isSameKeyName,
  keyNameAfter,
  keyNameOf,
  ownKeyOf,
  plainKeyName,
} from "./row-codec/composite-key.ts";
export { haveSameValues } from "./row-codec/recode.ts";
export { keyValueOf, type RowKey } from "./row-codec/row-key.ts";
export { conformGiven } from "./rules/batch-writes.ts";
export type { CascadeCount } from "./rules/cascade-counts.ts";
export { omittedBy } from "./rules/defaults.ts";
export { defaultOptionsOf, defineTables } from "./rules/define-tables.ts";
export { needsRules } from "./rules/needs-rules.ts";
export { CheckedBatches } from "./rules/references.ts";
export type { RowEdit } from "./rules/row-writes.ts";
export { RuledTable } from "./rules/ruled-table.ts";
export type { OwnCommit } from "./rules/sequences/counter.ts";
export { LargestValues } from "./rules/sequences/largest-values.ts";
export { carryMarks, restoreMarks } from "./rules/sequences/sequence-marks.ts";
export { Sequences } from "./rules/sequences/sequences.ts";
export { TransactionSequences } from "./rules/sequences/transaction-sequences.ts";
export { TransactionRules } from "./rules/transaction-rules.ts";
export { decimalOfUnits } from "./schema/column-types.ts";
export type { BoundOf, IfUnknown } from "./schema/index-values.ts";
export { ownRowType } from "./schema/own-row-type.ts";
export {
  checkPartitionColumns,
  checkPartitionOptions,
  describePartitioning,
  isSamePartitioning,
  withCount,
} from "./schema/partitioning.ts";
export type { SomeRowType } from "./schema/row-type.ts";
export {
  columnsOfCondition,
  NO_RULES,
  rulesIfAny,
  withColumns,
  withReferringColumns,
} from "./schema/rules.ts";
export { RANGES, SEQUENCES } from "./system-tables.ts";
export {
  decodeTableChange,
  type EncodedChange,
  encodeTableChange,
  isAlteration,
  isChangeWithSetNull,
  isStrictChange,
} from "./table/change-codec.ts";
export { conformWhole } from "./table/conform.ts";
export {
  constraintViolated,
  decodeDefinition,
  definitionOfKey,
  encodeDefinition,
  type IndexDefinition,
  isGuarded,
  isGuardedText,
  isTextWithPartitioning,
  isTextWithSetNull,
  type TableDefinition,
} from "./table/definition.ts";
export {
  type Bound,
  compareBounds,
  decodeQuery,
  encodeQuery,
  FIRST,
  type IndexQuery,
  type IndexRange,
  LAST,
  rangeRead,
} from "./table/index-range.ts";
export { hashOfPartitionValue, partitionOfHash } from "./table/partition-hash.ts";
export {
  layoutOf,
  missingPartition,
  notForPartitions,
  type PartitionFilter,
  PartitionLayout,
} from "./table/partition-layout.ts";
export { compareValues, type SortValue } from "./table/sort-value.ts";
export { finish, type Steps } from "./table/steps.ts";
export { storedDefinition } from "./table/stored-names.ts";
export {
  alterOf,
  altersRules,
  defineOf,
  planTableChange,
  SQL_DEFAULT,
  SQL_HIDDEN,
  strictDefineOf,
  type TableChange,
  wantedOf,
} from "./table/table-change.ts";
export { StepVersions, versionAfterSteps } from "./transaction/step-versions.ts";
export type { Overwritten } from "./transaction/write-watch.ts";
export { changedPartOf, isWatched, withoutReplaced } from "./watch/watched-keys.ts";
