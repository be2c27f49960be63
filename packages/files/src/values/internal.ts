/** `@khonsu/files/internal/values`: what only the packages of Khonsu use. It may change in any release. */

export { type Json, parseJson, plainNumber } from "../json/parse-json.ts";
export { batchOf, inferRows } from "./build-batch.ts";
export { buildColumn, CellError } from "./build-column.ts";
export { checkingText, withCheckedText } from "./checked-text.ts";
export { editDistance } from "./edit-distance.ts";
export { fitRows } from "./fit-batch.ts";
export { commonMetadata, withoutRowNumbers } from "./metadata.ts";
export { withNullsTyped } from "./null-types.ts";
export { withDefaultsOf } from "./omitted-columns.ts";
export { toJson, toText } from "./plain.ts";
export { columnReaders } from "./rows.ts";
export { typeText } from "./type-text.ts";
