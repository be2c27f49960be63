/**
 * Conversions between Arrow values and text: rows as plain objects, lossless JSON, and the text form of
 * schemas.
 */

export { type Json, parseJson, plainNumber } from "../json/parse-json.ts";
export { batchOf, batchOfRows, inferRows, type PlainRow } from "./build-batch.ts";
export {
  buildColumn,
  CellError,
} from "./build-column.ts";
export type { CellFormat, DateOrder } from "./cell-format.ts";
export { checkingText, withCheckedText } from "./checked-text.ts";
export { editDistance } from "./edit-distance.ts";
export { type FitOptions, fitBatch, fitRows } from "./fit-batch.ts";
export { commonMetadata, withoutRowNumbers } from "./metadata.ts";
export { withNullsTyped } from "./null-types.ts";
export { withDefaultsOf } from "./omitted-columns.ts";
export { fromJson, type Plain, toJson, toText } from "./plain.ts";
export type { Reader } from "./read-value.ts";
export { columnReaders, rowsOf } from "./rows.ts";
export { parseSchema, schemaText, typeText } from "./type-text.ts";
