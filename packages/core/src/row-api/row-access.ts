/** Reads single rows of a table for a transaction, with its own writes. */

import type { RecordBatch } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import type { RowType } from "../row-codec/row-type.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { DELETED } from "../table/row-chunk.ts";
import { Rows } from "../table/rows.ts";
import { chunksOf, type StoredValue, tableOver } from "../table/stored-value.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import { readCommitted, readOwn, readValue } from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { noteRowRead } from "./row-names.ts";
import { visibleValue } from "./row-writes.ts";
import { type RowChange, RowsOperation } from "./rows-operation.ts";

/** The row with this key; undefined if it is not there, or the table is absent. */
export function readRow<R extends object>(
  state: TransactionState,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  const entry = state.entry(table);
  const operation = entry?.operation;
  if (operation instanceof RowsOperation && operation.keyColumn === type.keyColumn) {
    const own = operation.find(key);
    if (own !== undefined) return ownRow(operation, own, type);
  } else if (operation instanceof MergeOperation && operation.lastChanges?.keyColumn === type.keyColumn) {
    // To merge all changes for each read would cost the square of their number.
    entry!.isReadBack = true;
    const before = operation.mergeBeforeChanges(readCommitted(state, table)?.value);
    const found = rowOf(before, table, type, key);
    const own = operation.lastChanges.find(key);
    return own === undefined ? found : ownRow(operation.lastChanges, own, type);
  } else if (entry !== undefined && operation!.kind !== "ensure") {
    return rowOf(readOwn(state, entry), table, type, key);
  }
  const value = visibleValue(state, table);
  if (!(value instanceof Rows) || value.keyColumn !== type.keyColumn) {
    // Rows of another value have no names, so the whole value counts as read.
    return rowOf(readCommitted(state, table)?.value, table, type, key);
  }
  noteRowRead(state, table, key);
  return rowOf(value, table, type, key);
}

/** The row as the transaction has changed it. It counts as read back. */
function ownRow<R extends object>(
  { schema }: RowsOperation,
  own: RowChange,
  type: RowType<R>,
): R | undefined {
  type.format.checkSchema(schema);
  own.isReadBack = true;
  if (own.row === DELETED) return undefined;
  const { source, row } = own.row;
  return row < 0 ? (type.format.copy(source as KeptRow) as R) : type.row(source as RecordBatch, row);
}

/** The row with this key in a value, as a plain object that the caller may change. */
export function rowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  if (value === undefined) return undefined;
  type.format.checkSchema(value.schema);
  const rows =
    value instanceof Rows && value.keyColumn === type.keyColumn
      ? value
      : tableOver(value, keyColumnIndex(value.schema, type.keyColumn, table));
  const place = rows.find(key, table);
  return place < 0 ? undefined : (rows.read(place, type.format) as R);
}

/** All rows as of now, in the order of the table. The objects are made one by one. */
export function readRows<R extends object>(
  state: TransactionState,
  scope: number,
  table: string,
  type: RowType<R>,
): Iterable<R> {
  const value = readValue(state, scope, table);
  return value === undefined ? [] : type.each(chunksOf(value));
}
