/**
 * Changes many rows of a table in steps of a few milliseconds, between which the caller may pause (TB-13).
 * The steps depend only on the rows, so every replica reports the same duplicate.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { isKhonsuError } from "@khonsu/core/errors";
import { isBulkBatch, plainSize } from "@khonsu/core/internal";
import { doRowsFit, isBulk, type Steps } from "@khonsu/core/tables";
import { type KeyValue, keysIn } from "@khonsu/core/values";
import type { ChangePart } from "./change-part.ts";
import { Rows } from "./rows.ts";
import { changingEach, deleteRows } from "./rows-by-key.ts";
import { appendRows, type StoredValue, tableBy, tableToChange } from "./stored-value.ts";
import { definitionOf, withDefinition } from "./table-writes.ts";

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
  const parts = slicesOf(rows, STEP_ROWS);
  if (!isBulk(rows.numRows, table.numRows)) {
    if (yield* suitsShortSteps(table, rows, isUpsert, key)) {
      try {
        return yield* merging(table, slicesOf(rows, SHORT_STEP_ROWS), isUpsert, key);
      } catch (error) {
        // AV-14: the table may overflow only between two of these steps.
        if (!isKhonsuError(error)) throw error;
      }
    }
    try {
      return yield* merging(table, parts, isUpsert, key);
    } catch (error) {
      // TB-7: a later step may have removed the other row's value.
      if (!isUpsert || !isKhonsuError(error) || error.code !== "KHONSU_CONSTRAINT_VIOLATED") throw error;
    }
  }
  const isAppend = !isUpsert || (yield* areAllNew(table, parts, key));
  return yield* table.drafting(key, (draft) => (isAppend ? draft.loading(rows) : draft.upserting(parts)));
}

/**
 * The result of `changeRows`. Undefined if that has to make the change, as one record.
 *
 * @param mayChangeInPlace whether the result will be the next version. Otherwise only a copy is changed.
 * @throws KhonsuError as `changeRows`
 * @internal
 */
export function* changingInSteps(
  value: StoredValue,
  parts: readonly ChangePart[],
  keyColumn: string,
  key: string,
  mayChangeInPlace: boolean,
): Steps<StoredValue | undefined> {
  const changed = yield* changingLargeParts(value, parts, keyColumn, key, mayChangeInPlace);
  return changed ?? (needsCopy(value, parts) ? yield* changingEach(value, parts, keyColumn, key) : undefined);
}

/** Whether a part puts too many rows for a change record. False if they cannot be decoded. */
function needsCopy({ numRows }: StoredValue, parts: readonly ChangePart[]): boolean {
  try {
    return parts.some(({ isDeletion, list }) => !isDeletion && isBulkBatch(list.batch, numRows));
  } catch (error) {
    if (isKhonsuError(error)) return false;
    throw error;
  }
}

/**
 * Splits the parts that have many rows. Undefined if there are none, and if the steps might meet an error:
 * only `changeRows` knows whether the whole change has one, and which.
 */
function* changingLargeParts(
  value: StoredValue,
  parts: readonly ChangePart[],
  keyColumn: string,
  key: string,
  mayChangeInPlace: boolean,
): Steps<StoredValue | undefined> {
  try {
    if (!parts.some(hasManyRows)) return undefined;
    const isOnCopy = hasManyRows(parts[0]!) && isBulk(parts[0]!.list.batch.numRows, value.numRows);
    if (!isOnCopy && !mayChangeInPlace) return undefined;
    let table = tableToChange(value, keyColumn, key);
    yield* table.indexingKeys(key);
    yield* table.verifying(key);
    // TX-40: the vote may still need this of the earlier version.
    if (!isOnCopy && value instanceof Rows) void value.load;
    for (const { isDeletion, list } of isOnCopy ? [] : parts)
      if (!isDeletion && !(yield* suitsShortSteps(table, list.batch, true, key))) return undefined;
    for (const part of parts) {
      const { batch } = part.list;
      if (!hasManyRows(part)) table = (yield* changingEach(table, [part], keyColumn, key)) as Rows;
      else if (part.isDeletion) table = yield* deleting(table, batch, keyColumn, key);
      else if (isOnCopy || isBulk(batch.numRows, table.numRows))
        table = (yield* mergeInSteps(table, batch, keyColumn, key)) as Rows;
      else table = yield* merging(table, slicesOf(batch, SHORT_STEP_ROWS), true, key);
      yield;
    }
    return table;
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

function hasManyRows({ list }: ChangePart): boolean {
  return list.batch.numRows > STEP_ROWS;
}

/**
 * Whether the rows can be added in place in short steps, none of which violates a constraint. After a step
 * that failed, the next commit would have to copy the table to get back to the rows before the first one.
 */
function* suitsShortSteps(table: Rows, rows: RecordBatch, isUpsert: boolean, key: string): Steps<boolean> {
  // Each step would unite the whole of an ordered dictionary with the table's.
  if (table.hasOrderedDictionaries || !doRowsFit(table.schema, rows.schema)) return false;
  if (plainSize(rows) > NARROW_ROW_BYTES * rows.numRows) return false;
  const seen: Set<KeyValue>[] = [];
  for (const part of slicesOf(rows, SHORT_STEP_ROWS)) {
    if (table.mayViolate(part, isUpsert, seen, key)) return false;
    yield;
  }
  return true;
}

function* deleting(table: Rows, keys: RecordBatch, keyColumn: string, key: string): Steps<Rows> {
  const parts = slicesOf(keys, SHORT_STEP_ROWS);
  if (isBulk(keys.numRows, table.numRows))
    return yield* table.drafting(key, (draft) => draft.deleting(parts));
  let result = table;
  for (const part of parts) {
    result = deleteRows(result, part, keyColumn, key, true) as Rows;
    yield;
  }
  return result;
}

function slicesOf(rows: RecordBatch, size: number): RecordBatch[] {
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
  const { declaration, keyColumn } = table;
  // The definition selects the error code.
  const own =
    declaration === undefined ? tableBy(rows, keyColumn, key) : withDefinition(rows, declaration, key);
  yield* own.indexingKeys(key);
}

function* merging(table: Rows, parts: readonly RecordBatch[], isUpsert: boolean, key: string): Steps<Rows> {
  let result = table;
  for (const part of parts) {
    result = isUpsert ? result.upsert(part, key) : result.append(part, key);
    yield;
  }
  return result;
}
