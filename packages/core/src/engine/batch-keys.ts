/** The keys of the rows in a batch. */

import type { RecordBatch } from "apache-arrow";
import type { KeyReader, KeyValue } from "../arrow/key-value.ts";
import { joinKey } from "../row-codec/composite-key.ts";
import { plainKeyReader } from "../row-codec/plain-columns.ts";
import { hashOf, isSameRowKey, type RowKey } from "../row-codec/row-key.ts";
import { storedRowsOf } from "../row-codec/stored-rows.ts";
import { constraintViolated, PRIMARY_KEY } from "../table/definition.ts";
import {
  describeKey,
  duplicateKey,
  type KeyColumns,
  keyColumnIndex,
  keysReader,
} from "../table/key-column.ts";
import { HashIndex } from "./indexes/hash-index.ts";

/** Plain rows stay plain. */
function keyReaderOf(batch: RecordBatch, column: KeyColumns): KeyReader {
  const plain = storedRowsOf(batch);
  if (plain === undefined) return keysReader(batch.data.children, column);
  const { schema } = batch;
  const partOf = (row: number, at: number) =>
    plainKeyReader(schema, at)(plain[row]![schema.fields[at]!.name]);
  return typeof column === "number"
    ? (row) => partOf(row, column)
    : (row) => joinKey(column.map((at) => partOf(row, at)));
}

/**
 * The keys of rows, null where a row has none. Equal keys are equal primitives, regardless of the type.
 *
 * @param key the key of the table, for messages
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`
 * @internal
 */
export function keysIn(rows: RecordBatch, keyColumn: string, key: string): (KeyValue | null)[] {
  const keyAt = keyReaderOf(rows, keyColumnIndex(rows.schema, keyColumn, key));
  const keys = new Array<KeyValue | null>(rows.numRows);
  for (let row = 0; row < keys.length; row++) keys[row] = keyAt(row);
  return keys;
}

/**
 * The position of the first key that has occurred before, or -1. A `Set` takes several times as long.
 *
 * @param keys composite ones must all be texts, or none
 */
export function firstDuplicate(keys: readonly (RowKey | null)[]): number {
  if (keys.length <= 2)
    return keys.length === 2 && keys[0] !== null && isSameRowKey(keys[1], keys[0]!) ? 1 : -1;
  const seen = new HashIndex(keys.length);
  const rows = { hasKey: (row: number, key: RowKey) => isSameRowKey(keys[row], key) };
  for (let row = 0; row < keys.length; row++) {
    const key = keys[row]!;
    if (key === null) continue;
    const hash = hashOf(key, false);
    if (seen.find(hash, key, rows) >= 0) return row;
    seen.add(hash, row);
  }
  return -1;
}

/**
 * Returns `keysIn`.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two rows have the same key, or
 * `KHONSU_CONSTRAINT_VIOLATED` if they are for a declared table
 */
export function assertUnique(
  rows: RecordBatch,
  keyColumn: string,
  name: string,
  isDeclared = false,
): (KeyValue | null)[] {
  const keys = keysIn(rows, keyColumn, name);
  const row = firstDuplicate(keys);
  if (row < 0) return keys;
  const columns = keyColumnIndex(rows.schema, keyColumn, name);
  if (!isDeclared) throw duplicateKey(rows.schema, columns, keys[row]!, name);
  throw constraintViolated(name, PRIMARY_KEY, describeKey(rows.schema, columns, keys[row]!));
}
