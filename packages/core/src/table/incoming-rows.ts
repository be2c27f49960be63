/** The rows of a batch that is being written to a table. Plain rows stay plain. */

import type { RecordBatch } from "apache-arrow";
import { isSameKey, type KeyReader, type KeyValue } from "../arrow/key-value.ts";
import { HashIndex } from "../engine/indexes/hash-index.ts";
import { joinKey } from "../row-codec/composite-key.ts";
import { plainKeyReader } from "../row-codec/plain-columns.ts";
import { type StoredRow, storedRowsOf } from "../row-codec/stored-rows.ts";
import { ChangedRow } from "./changed-row.ts";
import { duplicateKey, type KeyColumns, keyColumnIndex, keysReader } from "./key-column.ts";

export class IncomingRows {
  readonly batch: RecordBatch;
  readonly keyAt: KeyReader;
  readonly plain: readonly StoredRow[] | undefined;

  /**
   * @param column the position of the key column
   * @param plain the rows of the batch as plain rows. Default: the plain rows that it holds
   */
  constructor(batch: RecordBatch, column: KeyColumns, plain = storedRowsOf(batch)) {
    this.batch = batch;
    this.plain = plain;
    if (plain === undefined) {
      this.keyAt = keysReader(batch.data.children, column);
    } else if (typeof column !== "number") {
      const { schema } = batch;
      const partOf = (row: number, at: number) =>
        plainKeyReader(schema, at)(plain[row]![schema.fields[at]!.name]);
      this.keyAt = (row) => joinKey(column.map((at) => partOf(row, at)));
    } else {
      const { name } = batch.schema.fields[column]!;
      const read = plainKeyReader(batch.schema, column);
      this.keyAt = (row) => read(plain[row]![name]);
    }
  }

  get length(): number {
    return this.batch.numRows;
  }

  rowAt(row: number, key: KeyValue | null = this.keyAt(row)): ChangedRow {
    return this.plain === undefined
      ? new ChangedRow(key, this.batch, row)
      : new ChangedRow(key, this.plain[row]!, -1);
  }
}

/**
 * The keys of rows, null where a row has none. Equal keys are equal primitives, regardless of the type.
 *
 * @param key the key of the table, for messages
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`
 * @internal
 */
export function keysIn(rows: RecordBatch, keyColumn: string, key: string): (KeyValue | null)[] {
  const incoming = new IncomingRows(rows, keyColumnIndex(rows.schema, keyColumn, key));
  const keys = new Array<KeyValue | null>(rows.numRows);
  for (let row = 0; row < keys.length; row++) keys[row] = incoming.keyAt(row);
  return keys;
}

/** The position of the first key that has occurred before, or -1. A `Set` takes several times as long. */
export function firstDuplicate(keys: readonly (KeyValue | null)[]): number {
  if (keys.length < 2) return -1;
  const seen = new HashIndex(keys.length);
  const rows = { hasKey: (row: number, key: KeyValue) => isSameKey(keys[row], key) };
  for (let row = 0; row < keys.length; row++) {
    const key = keys[row]!;
    if (key === null) continue;
    if (seen.find(key, rows) >= 0) return row;
    seen.add(key, row);
  }
  return -1;
}

/** @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two of the rows have the same key */
export function assertUnique(rows: IncomingRows, column: KeyColumns, name: string): void {
  if (rows.length < 2) return;
  const keys = Array.from({ length: rows.length }, (_, row) => rows.keyAt(row));
  const row = firstDuplicate(keys);
  if (row >= 0) throw duplicateKey(rows.batch.schema, column, keys[row]!, name);
}
