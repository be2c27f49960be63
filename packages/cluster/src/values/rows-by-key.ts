/**
 * Single rows of a value, found by the keys that a batch holds. The batch may have columns other than the key
 * column, which are ignored.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { deletionsOf } from "@khonsu/core/internal";
import { finish, isSameKeyName, keyNameAfter, type Steps } from "@khonsu/core/tables";
import { type KeyValue, keysIn } from "@khonsu/core/values";
import type { ChangePart } from "./change-part.ts";
import { Rows } from "./rows.ts";
import { appendRows, type StoredValue, tableBy, tableToChange, tableToUpsert } from "./stored-value.ts";

/**
 * The column by which rows of the value were changed last; undefined if the value was written whole.
 * @internal
 */
export function keyColumnOf(value: StoredValue): string | undefined {
  return value instanceof Rows ? value.keyColumn : undefined;
}

/**
 * The rows that have one of the keys, in the order of the keys.
 *
 * @param keys a batch with the key column, or keys as `keysIn` returns them
 * @throws KhonsuError as `keysIn`; `KHONSU_KEY_COLUMN_DUPLICATE` if two rows of the value have the same key
 * @internal
 */
export function findRows(
  value: StoredValue,
  keys: RecordBatch | readonly KeyValue[],
  keyColumn: string,
  key: string,
): RecordBatch {
  const table = tableBy(value, keyColumn, key);
  return table.lookUp("schema" in keys ? keysIn(keys, keyColumn, key) : keys, key).rows;
}

/**
 * The value without the rows that have one of the keys.
 *
 * @param isLogged as for `Rows.apply`
 * @throws KhonsuError as `findRows`
 * @internal
 */
export function deleteRows(
  value: StoredValue,
  keys: RecordBatch,
  keyColumn: string,
  key: string,
  isLogged = false,
): StoredValue {
  const table = tableToChange(value, keyColumn, key);
  return table.apply(deletionsOf(keysIn(keys, keyColumn, key)), [], key, isLogged);
}

/**
 * The value after each of the parts; undefined if they only delete from an absent one.
 *
 * @throws KhonsuError as `appendRows` and `deleteRows`
 * @internal
 */
export function changeRows(
  value: StoredValue | undefined,
  parts: readonly ChangePart[],
  keyColumn: string,
  key: string,
): StoredValue | undefined {
  return (
    keyedBy(value, keyColumn)?.changeAll(parts, key) ?? finish(changingEach(value, parts, keyColumn, key))
  );
}

/** Applies each part, in steps. `changeRows` does this if a part has too many rows for a change record. */
export function* changingEach(
  value: StoredValue | undefined,
  parts: readonly ChangePart[],
  keyColumn: string,
  key: string,
): Steps<StoredValue | undefined> {
  let rows = value;
  for (const part of parts) {
    const { isDeletion, list } = part;
    const byRecord = list.isPartial ? keyedBy(rows, keyColumn)?.changeAll([part], key) : undefined;
    if (byRecord !== undefined) rows = byRecord;
    else if (isDeletion) rows &&= deleteRows(rows, list.batch, keyColumn, key, true);
    else if (rows === undefined) rows = appendRows(rows, list.batch, keyColumn, key);
    else rows = yield* tableToUpsert(rows, list.batch, keyColumn, key).upserting(list.batch, key);
  }
  return rows;
}

/** The value under the name that its key has after a change, if it is a table with that key. @internal */
export function keyedBy(value: StoredValue | undefined, keyColumn: string): Rows | undefined {
  const hasKey = value instanceof Rows && isSameKeyName(value.keyColumn, keyColumn);
  return hasKey ? value.keyedAs(keyNameAfter(value.keyColumn, keyColumn)) : undefined;
}
