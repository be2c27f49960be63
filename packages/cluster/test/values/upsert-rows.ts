/** Upserts the rows of one batch into another, and reports whether any of them replaced a row. */
import type { RecordBatch } from "apache-arrow";
import { appendRows, rowCount, toBatch } from "../../src/values/stored-value.ts";

export type UpsertResult =
  /** No key of the incoming rows appears in the base, so all of them are appended. */
  | { readonly kind: "appended" }
  /** The base with matching rows replaced in place and the others at its end. */
  | { readonly kind: "merged"; readonly batch: RecordBatch };

/**
 * Merges rows into a batch by the key column; see `appendRows` for the rules and the errors.
 *
 * @param keyColumn the name of the column that holds the keys
 * @param key the key of the value, for messages
 */
export function upsertRows(
  base: RecordBatch,
  incoming: RecordBatch,
  keyColumn: string,
  key: string,
): UpsertResult {
  const result = appendRows(base, incoming, keyColumn, key);
  const isAppended = rowCount(result) === base.numRows + incoming.numRows;
  return isAppended ? { kind: "appended" } : { kind: "merged", batch: toBatch(result) };
}
