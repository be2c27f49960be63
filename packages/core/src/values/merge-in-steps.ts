/**
 * Changes many rows of a table in steps of a few milliseconds, between which the caller may pause (TB-13).
 * The steps depend only on the rows, so every replica reports the same duplicate.
 */
import type { RecordBatch } from "apache-arrow";
import { plainSize } from "../arrow/logical-size.ts";
import { keysIn } from "../engine/batch-keys.ts";
import { isBulk } from "../engine/batch-rows.ts";
import { isKhonsuError } from "../errors.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { Steps } from "../table/steps.ts";
import type { ChangePart } from "./change-part.ts";
import { isBulkBatch, type Rows } from "./rows.ts";
import { changingEach, deleteRows } from "./rows-by-key.ts";
import { appendRows, type StoredValue, tableOver, tableToChange } from "./stored-value.ts";
import { definitionOf } from "./table-writes.ts";

/** It decides which of several duplicates is reported, so all releases must agree on it. */
const STEP_ROWS = 8192;
/** Adding a row to a few indexes takes about 10 µs. */
const SHORT_STEP_ROWS = 1024;
/** A step of wider rows is large enough to go into a copy of the table, which keeps them out of the heap. */
const NARROW_ROW_BYTES = 256;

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
  yield* table.verifying(key);
  const parts = partsOf(rows, STEP_ROWS);
  if (!isBulk(rows.numRows, table.numRows)) {
    try {
      if (plainSize(rows) <= NARROW_ROW_BYTES * rows.numRows)
        return yield* merging(table, partsOf(rows, SHORT_STEP_ROWS), isUpsert, key);
    } catch (error) {
      // The longer steps find the error that all releases report, or none.
      if (!isKhonsuError(error)) throw error;
    }
    try {
      return yield* merging(table, parts, isUpsert, key);
    } catch (error) {
      // TB-7: a later step may have removed the other row's value.
      if (!isUpsert || !isKhonsuError(error) || error.code !== "KHONSU_CONSTRAINT_VIOLATED") throw error;
    }
  }
  const isAppend = !isUpsert || (yield* areAllNew(table, parts, key));
  if (isAppend) return yield* table.appendingCopy(rows, key);
  return yield* declaringLike(table, yield* table.upsertingCopy(parts, key), key);
}

/**
 * The result of `changeRows`, if a part has many rows. Undefined otherwise, and if the steps meet an error:
 * only `changeRows` knows whether the whole change has one, and which.
 *
 * @param mayChangeInPlace whether the result will be the next version. Otherwise only a copy is changed.
 * @internal
 */
export function* changingInSteps(
  value: StoredValue,
  parts: readonly ChangePart[],
  keyColumn: string,
  key: string,
  mayChangeInPlace: boolean,
): Steps<StoredValue | undefined> {
  const isLarge = ({ list: { batch } }: ChangePart, { numRows }: StoredValue) =>
    batch.numRows > STEP_ROWS &&
    (isBulk(batch.numRows, numRows) || (mayChangeInPlace && !isBulkBatch(batch, numRows)));
  let rows = value;
  try {
    if (!parts.some((part) => isLarge(part, value))) return undefined;
    for (const part of parts) {
      const { batch } = part.list;
      if (!isLarge(part, rows)) rows = (yield* changingEach(rows, [part], keyColumn, key))!;
      else if (part.isDeletion) rows = yield* deleting(rows, batch, keyColumn, key);
      else rows = yield* mergeInSteps(rows, batch, keyColumn, key);
      yield;
    }
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
  return rows;
}

function* deleting(value: StoredValue, keys: RecordBatch, keyColumn: string, key: string): Steps<Rows> {
  let table = tableToChange(value, keyColumnIndex(value.schema, keyColumn, key), keyColumn);
  yield* table.indexingKeys(key);
  yield* table.verifying(key);
  const parts = partsOf(keys, SHORT_STEP_ROWS);
  if (isBulk(keys.numRows, table.numRows))
    return yield* declaringLike(table, yield* table.deletingFromCopy(parts, key), key);
  for (const part of parts) {
    table = deleteRows(table, part, keyColumn, key, true) as Rows;
    yield;
  }
  return table;
}

/** Gives a changed copy the definition of its table, and builds its indexes. */
function* declaringLike({ declaration }: Rows, copy: Rows, key: string): Steps<Rows> {
  const result = declaration === undefined ? copy : copy.declared(declaration);
  yield* result.verifying(key);
  return result;
}

function partsOf(rows: RecordBatch, size: number): RecordBatch[] {
  return Array.from({ length: Math.ceil(rows.numRows / size) }, (_, i) =>
    rows.slice(i * size, Math.min(rows.numRows, (i + 1) * size)),
  );
}

function* areAllNew(table: Rows, parts: readonly RecordBatch[], key: string): Steps<boolean> {
  for (const part of parts) {
    const keys = keysIn(part, table.keyColumn, key);
    if (keys.some((each) => each !== null && table.find(each, key) >= 0)) return false;
    yield;
  }
  return true;
}

function* checkingDistinct(table: Rows, rows: RecordBatch, key: string): Steps<void> {
  const own = tableOver(rows, keyColumnIndex(rows.schema, table.keyColumn, key));
  // The definition selects the error code.
  yield* (table.declaration === undefined ? own : own.declared(table.declaration)).indexingKeys(key);
}

function* merging(table: Rows, parts: readonly RecordBatch[], isUpsert: boolean, key: string): Steps<Rows> {
  let result = table;
  for (const part of parts) {
    result = isUpsert ? result.upsert(part, key) : result.append(part, key);
    yield;
  }
  return result;
}
