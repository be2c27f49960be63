/** Reads rows of a table for a transaction of an embedded store, with its own writes. */

import type { KeyValue } from "../arrow/key-value.ts";
import { isSameKeyName } from "../row-codec/composite-key.ts";
import type { RowType, SomeRowType } from "../row-codec/row-type.ts";
import { ChangedRow, DELETED } from "../table/changed-row.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { Rows } from "../table/rows.ts";
import { chunksOf, type StoredValue, tableOver } from "../table/stored-value.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import { readCommitted, readOwn, readValue } from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { type FoundRow, foundRowOf } from "./row-changes.ts";
import { noteRowRead } from "./row-names.ts";
import { visibleValue } from "./row-writes.ts";
import { RowsOperation } from "./rows-operation.ts";

/** The row with this key; undefined if the row or the table is absent. */
export function readRow<R extends object>(
  state: TransactionState,
  table: string,
  type: SomeRowType<R>,
  key: KeyValue,
): R | undefined {
  const source = locate(state, table, type, key);
  if (!(source instanceof ChangedRow)) return rowOf(source, table, type as RowType<R>, key);
  if (source === DELETED) return undefined;
  const { binding, stored } = foundRowOf(type.bind(type.schema), source);
  return binding.present(stored) as R;
}

/** Like `readRow`, in a form that keeps the exact bits of all columns. */
export function readExactRow<R extends object>(
  state: TransactionState,
  table: string,
  type: SomeRowType<R>,
  key: KeyValue,
): FoundRow | undefined {
  const source = locate(state, table, type, key);
  if (!(source instanceof ChangedRow)) return exactRowOf(source, table, type, key);
  return source === DELETED ? undefined : foundRowOf(type.bind(type.schema), source);
}

/** Records the read. Returns the transaction's own change of the row, or else the value to search. */
function locate<R extends object>(
  state: TransactionState,
  table: string,
  type: SomeRowType<R>,
  key: KeyValue,
): ChangedRow | StoredValue | undefined {
  const entry = state.entry(table);
  const operation = entry?.operation;
  if (operation instanceof RowsOperation && isSameKeyName(operation.keyColumn, type.keyColumn)) {
    const own = operation.readBack(key);
    if (own !== undefined && (own === DELETED || operation.hasSchema(type.schema))) return own;
    if (own !== undefined) {
      // The write may lack columns of this row type, whose values are those of the committed row.
      noteRowRead(state, table, key);
      return operation.viewOver(visibleValue(state, table));
    }
  } else if (
    operation instanceof MergeOperation &&
    operation.lastChanges?.continuesWith(type.keyColumn, type.schema)
  ) {
    // Merging all changes for each read would take quadratic time.
    entry!.isReadBack = true;
    const before = operation.mergeBeforeChanges(readCommitted(state, table)?.value);
    if (before !== undefined) type.bind(before.schema);
    return operation.lastChanges.readBack(key) ?? before;
  } else if (entry !== undefined && operation!.kind !== "ensure") {
    return readOwn(state, entry);
  }
  const value = visibleValue(state, table);
  // Rows of another value have no names, so the whole value counts as read.
  if (!(value instanceof Rows) || !isSameKeyName(value.keyColumn, type.keyColumn))
    return readCommitted(state, table)?.value;
  noteRowRead(state, table, key);
  return value;
}

/** The row with this key in a value, as a plain object that the caller may change. @internal */
export function rowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  if (value === undefined) return undefined;
  const binding = type.bind(value.schema);
  const rows = tableBy(value, type.keyColumn, table);
  const place = rows.find(key, table);
  return place < 0 ? undefined : (binding.present(rows.read(place, binding.format)!) as R);
}

/**
 * The row with this key in a value.
 *
 * @internal
 */
export function exactRowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: SomeRowType<R>,
  key: KeyValue,
): FoundRow | undefined {
  if (value === undefined) return undefined;
  const binding = type.bind(value.schema);
  const rows = tableBy(value, type.keyColumn, table);
  const place = rows.find(key, table);
  if (place < 0) return undefined;
  const stored = rows.read(place, binding.format)!;
  return { binding, stored, exact: binding.format.isExact(stored) ? undefined : rows.rowsAt([place]) };
}

/**
 * The value as a table by a key column.
 *
 * @internal
 */
export function tableBy(value: StoredValue, keyColumn: string, table: string): Rows {
  if (value instanceof Rows && value.keyColumn === keyColumn) return value;
  const rows = tableOver(value, keyColumnIndex(value.schema, keyColumn, table));
  return rows === value ? rows : rows.keyedAs(keyColumn);
}

/** All rows as of the call, in table order. The objects are created lazily. */
export function readRows<R extends object>(
  state: TransactionState,
  scope: number,
  table: string,
  type: SomeRowType<R>,
): Iterable<R> {
  const value = readValue(state, scope, table);
  return value === undefined ? [] : type.each(chunksOf(value));
}
