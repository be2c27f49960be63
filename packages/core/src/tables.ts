/**
 * The entry point `@khonsu/core/tables`: the rules of tables, for the other kinds of store in this project.
 * A shard and a thread's replica call them to check and apply a change, and to decide whether it affects a
 * read. The entry point is not meant for applications, and may change in any release.
 */

export { batchOfColumns, emptyBatchOf } from "./arrow/batch-of-columns.ts";
export { doRowsFit } from "./arrow/schema.ts";
export { checkUniqueKeys, isBulk, isHeavy, rowsOfBatch } from "./engine/batch-rows.ts";
export { bindingOf, bindTable } from "./engine/cell-binding.ts";
export { type CellRow, withMissingCells } from "./engine/cells/cell.ts";
export { withOwnRows } from "./engine/range-scan.ts";
export type { Baselines, PendingRow, Savepoints } from "./engine/row-buffer.ts";
export type { Table } from "./engine/table.ts";
export { type BatchAccess, BatchTable, batchTableOf, keyIndexOf, writeRows } from "./row-api/batch-table.ts";
export type { TableAccess, TableSource } from "./row-api/table-access.ts";
export { describeTable, headOf, rowTypeOf, type TableMetadata } from "./row-api/table-metadata.ts";
export {
  columnsOfKey,
  isInferredKey,
  isSameKeyName,
  keyNameAfter,
  keyNameOf,
  ownKeyOf,
  plainKeyName,
} from "./row-codec/composite-key.ts";
export type { BoundOf } from "./row-codec/index-values.ts";
export type { SomeRowType } from "./row-codec/row-type.ts";
export { batchOfProjected, ClientRows, emptyTable } from "./table/client-rows.ts";
export {
  constraintViolated,
  decodeDefinition,
  encodeDefinition,
  type IndexDefinition,
  type TableDefinition,
} from "./table/definition.ts";
export { tableBy } from "./table/rows-by-key.ts";
export {
  type Bound,
  decodeQuery,
  encodeQuery,
  FIRST,
  type IndexQuery,
  type IndexRange,
  LAST,
  rangeRead,
} from "./table-index/index-range.ts";
export type { SortValue } from "./table-index/sort-value.ts";
export {
  decodeTableChange,
  type EncodedChange,
  encodeTableChange,
  isStrictChange,
} from "./table-rules/change-codec.ts";
export { hasAddedRowInRange, hasRowInRange, uniqueValuesOf } from "./table-rules/change-effects.ts";
export { tableOfChunks } from "./table-rules/chunked-table.ts";
export { isOwnStep } from "./table-rules/conform.ts";
export { mergeInSteps } from "./table-rules/merge-in-steps.ts";
export { finish, type Steps } from "./table-rules/steps.ts";
export type { DefiningType } from "./table-rules/table-change.ts";
export {
  type Alter,
  alterOf,
  applyTableChange,
  changesNullability,
  type Define,
  defineOf,
  strictDefineOf,
  type TableChange,
} from "./table-rules/table-change.ts";
export { differenceSince, type TableDifference, type TableVersion } from "./table-rules/table-difference.ts";
export {
  type ListOptions,
  type LoadOptions,
  loadRows,
  orEmpty,
  type StagedRows,
  selectionOf,
  stageRows,
  type TableSummary,
  type TableTransfer,
  transferOf,
  type UploadingStore,
} from "./table-rules/table-transfer.ts";
export {
  checkKeyColumn,
  conformRows,
  conformWhole,
  declaredTable,
  definitionOf,
  mergeRows,
  replaceRows,
  withDefinition,
} from "./table-rules/table-writes.ts";
