/**
 * The entry point `@khonsu/core/tables`: the rules of tables, for the other kinds of store in this project.
 * A shard and a thread's replica call them to check and apply a change, and to decide whether it affects a
 * read. The entry point is not meant for applications, and may change in any release.
 */

export { batchOfColumns, emptyBatchOf } from "./arrow/batch-of-columns.ts";
export { doRowsFit } from "./arrow/schema.ts";
export { isBulk, isHeavy } from "./engine/batch-rows.ts";
export { type AsyncIndex, AsyncTable, type TableAccess } from "./row-api/async-table.ts";
export {
  type BatchAccess,
  BatchTable,
  batchOfFound,
  batchTableOf,
  keyIndexOf,
} from "./row-api/batch-table.ts";
export type { Selection } from "./row-api/range-reads.ts";
export { exactRowOf, selectionIn, tableBy } from "./row-api/row-access.ts";
export { type FoundRow, foundRowOf, upsertsOf } from "./row-api/row-changes.ts";
export { describeTable, headOf, type TableMetadata } from "./row-api/table-metadata.ts";
export {
  columnsOfKey,
  isInferredKey,
  isSameKeyName,
  keyNameAfter,
  keyNameOf,
  ownKeyOf,
  plainKeyName,
} from "./row-codec/composite-key.ts";
export type { SomeRowType } from "./row-codec/row-type.ts";
export {
  constraintViolated,
  decodeDefinition,
  encodeDefinition,
  type IndexDefinition,
  type TableDefinition,
} from "./table/definition.ts";
export { entryReader } from "./table-index/index-entries.ts";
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
  batchOfWrites,
  checkKeyColumn,
  conformRows,
  conformWhole,
  declaredTable,
  definitionOf,
  mergeRows,
  replaceRows,
  withDefinition,
} from "./table-rules/table-writes.ts";
