/**
 * Conversions between Arrow values and text: rows as plain objects, lossless JSON, and the text form of
 * schemas.
 */

export { batchOfRows, type PlainRow } from "./build-batch.ts";
export { type FitOptions, fitBatch } from "./fit-batch.ts";
export type { Plain } from "./plain.ts";
export { rowsOf } from "./rows.ts";
export { parseSchema, schemaText } from "./type-text.ts";
