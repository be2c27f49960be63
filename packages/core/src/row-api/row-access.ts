/** Reads single rows of a table for a transaction, with its own writes. */

import type { KeyValue } from "../arrow/key-value.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import type { RowType } from "../row-codec/row-type.ts";
import { ChangedRow, DELETED } from "../table/changed-row.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { Rows } from "../table/rows.ts";
import { chunksOf, type StoredValue, tableOver } from "../table/stored-value.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import { readCommitted, readOwn, readValue } from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { plainRowOf } from "./row-changes.ts";
import { noteRowRead } from "./row-names.ts";
import { visibleValue } from "./row-writes.ts";
import { RowsOperation } from "./rows-operation.ts";

/** The row with this key; undefined if it is not there, or the table is absent. */
export function readRow<R extends object>(
  state: TransactionState,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  const source = locate(state, table, type, key);
  if (!(source instanceof ChangedRow)) return rowOf(source, table, type, key);
  return source === DELETED ? undefined : plainRowOf(type, source);
}

/** As `readRow`, in a form that keeps the exact bits of all columns. */
export function readExactRow<R extends object>(
  state: TransactionState,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): ChangedRow | undefined {
  const source = locate(state, table, type, key);
  if (!(source instanceof ChangedRow)) return exactRowOf(source, table, type, key);
  return source === DELETED ? undefined : source;
}

/** Records the read. Returns the transaction's own change of the row, or else the value to search. */
function locate<R extends object>(
  state: TransactionState,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): ChangedRow | StoredValue | undefined {
  const entry = state.entry(table);
  const operation = entry?.operation;
  if (operation instanceof RowsOperation && operation.keyColumn === type.keyColumn) {
    const own = operation.readBack(key, type.format);
    if (own !== undefined) return own;
  } else if (operation instanceof MergeOperation && operation.lastChanges?.keyColumn === type.keyColumn) {
    // To merge all changes for each read would cost the square of their number.
    entry!.isReadBack = true;
    const before = operation.mergeBeforeChanges(readCommitted(state, table)?.value);
    if (before !== undefined) type.format.checkSchema(before.schema);
    return operation.lastChanges.readBack(key, type.format) ?? before;
  } else if (entry !== undefined && operation!.kind !== "ensure") {
    return readOwn(state, entry);
  }
  const value = visibleValue(state, table);
  // Rows of another value have no names, so the whole value counts as read.
  if (!(value instanceof Rows) || value.keyColumn !== type.keyColumn)
    return readCommitted(state, table)?.value;
  noteRowRead(state, table, key);
  return value;
}

/** The row with this key in a value, as a plain object that the caller may change. */
export function rowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  if (value === undefined) return undefined;
  const rows = tableFor(value, table, type);
  const place = rows.find(key, table);
  return place < 0 ? undefined : (type.format.detach(rows.read(place, type.format)!) as R);
}

/**
 * The row with this key in a value: a plain object if that holds its exact bits, otherwise a batch.
 *
 * @internal
 */
export function exactRowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): ChangedRow | undefined {
  if (value === undefined) return undefined;
  const rows = tableFor(value, table, type);
  const place = rows.find(key, table);
  if (place < 0) return undefined;
  const plain: KeptRow = rows.read(place, type.format)!;
  return type.format.isExact(plain)
    ? new ChangedRow(key, plain, -1)
    : new ChangedRow(key, rows.rowsAt([place]), 0);
}

function tableFor<R extends object>(value: StoredValue, table: string, type: RowType<R>): Rows {
  type.format.checkSchema(value.schema);
  if (value instanceof Rows && value.keyColumn === type.keyColumn) return value;
  return tableOver(value, keyColumnIndex(value.schema, type.keyColumn, table));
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
