/**
 * Merges many rows into a table in steps of a few milliseconds, between which the caller may pause (TB-13).
 * The steps depend only on the numbers of rows, so every replica reports the same duplicate.
 */
import type { RecordBatch } from "apache-arrow";
import { hasDictionaries } from "../arrow/index-types.ts";
import { isKhonsuError } from "../errors.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { Rows } from "../table/rows.ts";
import { appendRows, type StoredValue, tableOver } from "../table/stored-value.ts";
import { ROWS_PER_CHANGE_MIN } from "../table-index/table-indexes.ts";
import { definitionOf } from "./table-writes.ts";

/** Work that yields regularly. @internal */
export type Steps<T> = Generator<void, T, void>;

const STEP_ROWS = 8192;
const DICTIONARY_STEPS_MAX = 32;

/** Runs all steps without a pause. @internal */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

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
  const result = (yield* merging(table.undeclared(), rows, isUpsert, key)).declared(definition);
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
  // Any step may compact a table with dictionaries as a whole, so it gets few steps.
  const fewest = Math.ceil((table.numRows + rows.numRows) / DICTIONARY_STEPS_MAX);
  const step = hasDictionaries(table.schema) ? Math.max(STEP_ROWS, fewest) : STEP_ROWS;
  for (let start = 0; start < rows.numRows; start += step) {
    const part = rows.slice(start, Math.min(rows.numRows, start + step));
    result = isUpsert ? result.upsert(part, key) : result.append(part, key);
    yield;
  }
  return result;
}
