/** `@khonsu/core/internal`: what only the packages of Khonsu use. It may change in any release. */
export { isBitSet } from "./arrow/bitmap.ts";
export {
  bitsOf,
  bytesColumn,
  dictionaryColumn,
  fixedColumn,
  listColumn,
  setDecimal,
  structColumn,
  uncheckedBatch,
} from "./arrow/build-column.ts";
export type { BufferArray } from "./arrow/build-data.ts";
export { nullColumn } from "./arrow/null-column.ts";
export { bytesAt, decimalAt, entryAt, itemsAt, memberAt } from "./arrow/read-column.ts";
export {
  canonicalUuid,
  holdsText,
  isJson,
  LOGICAL_TYPE,
  textTypeOf,
  uuidOfDigits,
} from "./arrow/text-types.ts";
export { columnsWithLostTypes } from "./ipc/lost-types.ts";
export { decideConflict } from "./isolation/conflict-decision.ts";
export { refuseUnknownBounds } from "./key.ts";
export { altersWrite, failOnConflict } from "./transaction/conflict-policy.ts";
export { silence } from "./transaction/operation-queue.ts";
export { andThen } from "./transaction/promise.ts";
