import { isKhonsuError } from "../errors.ts";

const CODES: ReadonlySet<string> = new Set([
  "KHONSU_SCHEMA_MISMATCH",
  "KHONSU_KEY_COLUMN_MISSING",
  "KHONSU_KEY_COLUMN_DUPLICATE",
  "KHONSU_CONSTRAINT_VIOLATED",
  "KHONSU_UNSUPPORTED_TYPE",
  // A change of the definition names a column or an index that does not suit the table.
  "KHONSU_INVALID_OPTION",
]);

/** Whether the same call might succeed on another table (RW-21). */
export function isRefusal(error: unknown): boolean {
  return isKhonsuError(error) && CODES.has(error.code);
}
