/**
 * Merges many rows into a table in steps of a few milliseconds, between which the caller may pause (TB-13).
 * The steps depend only on the numbers of rows, so every replica reports the same duplicate.
 */
import type { RecordBatch } from "apache-arrow";
import { isKhonsuError } from "../errors.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { Rows } from "../table/rows.ts";
import { appendRows, type StoredValue, tableOver } from "../table/stored-value.ts";
import type { Steps } from "./steps.ts";
import { definitionOf } from "./table-writes.ts";

const STEP_ROWS = 8192;
/** If more than one in this many rows changes, sorting all rows is faster than updating entries. */
const ROWS_PER_CHANGE_MIN = 8;

/**
 * The result of `appendRows`.
 *
 * @throws KhonsuError as `appendRows`; `KHONSU_CONSTRAINT_VIOLATED`
 * @internal
 */
export function* mergeInSteps(
  value: StoredValue,
  rows: RecordBatch,
  keyColumn: string | undefined,
  key: string,
): Steps<StoredValue> {
  const isDeclared = definitionOf(value) !== undefined;
  if (rows.numRows <= STEP_ROWS || (keyColumn === undefined && !isDeclared))
    return appendRows(value, rows, keyColumn, key);
  // The merge of no rows checks the columns, and returns the table by its key.
  const table = appendRows(value, rows.slice(0, 0), keyColumn, key) as Rows;
  const isUpsert = keyColumn !== undefined;
  if (isUpsert) yield* checkingDistinct(table, rows, key);
  yield* table.indexingKeys(key);
  const definition = table.declaration;
  if (definition === undefined) return yield* merging(table, rows, isUpsert, key);
  yield* table.verifying(key);
  if (rows.numRows * ROWS_PER_CHANGE_MIN <= table.numRows) {
    try {
      return yield* merging(table, rows, isUpsert, key);
    } catch (error) {
      // TB-7: a later step may have removed the other row's value.
      if (!isUpsert || !isKhonsuError(error) || error.code !== "KHONSU_CONSTRAINT_VIOLATED") throw error;
    }
  }
  const result = (yield* merging(table.declared(undefined), rows, isUpsert, key)).declared(definition);
  yield* result.verifying(key);
  return result;
}

function* checkingDistinct(table: Rows, rows: RecordBatch, key: string): Steps<void> {
  const own = tableOver(rows, keyColumnIndex(rows.schema, table.keyColumn, key));
  // The definition selects the error code.
  yield* (table.declaration === undefined ? own : own.declared(table.declaration)).indexingKeys(key);
}

function* merging(table: Rows, rows: RecordBatch, isUpsert: boolean, key: string): Steps<Rows> {
  if (!isUpsert && table.declaration === undefined) return table.append(rows, key);
  let result = table;
  for (let start = 0; start < rows.numRows; start += STEP_ROWS) {
    const part = rows.slice(start, Math.min(rows.numRows, start + STEP_ROWS));
    result = isUpsert ? result.upsert(part, key) : result.append(part, key);
    yield;
  }
  return result;
}
