/** Finds rows in the immutable values that a client of a cluster holds. */

import type { KeyValue } from "../arrow/key-value.ts";
import type { RowType, SomeRowType } from "../row-codec/row-type.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { Rows } from "../table/rows.ts";
import { type StoredValue, tableOver } from "../table/stored-value.ts";
import type { IndexQuery } from "../table-index/index-range.ts";
import type { Selection } from "./range-reads.ts";
import { type FoundRow, foundRowOf } from "./row-changes.ts";

/** The row with this key in a value, as a plain object that the caller may change. @internal */
export function rowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  const found = exactRowOf(value, table, type, key);
  return found?.binding.present(found.stored) as R | undefined;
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
  const { rows } = tableBy(value, type.keyColumn, table).lookUp([key], table);
  return rows.numRows === 0 ? undefined : foundRowOf(binding, { source: rows, row: 0 });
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

/**
 * The rows of a table that a query selects.
 *
 * @internal
 */
export function selectionIn(table: Rows, query: IndexQuery, name: string): Selection {
  return { rows: table.select(query, name), keyColumn: table.keyColumn, definition: table.declaration };
}
