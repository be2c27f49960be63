/** Finds rows in the immutable values that a client of a cluster holds. */

import type { KeyValue } from "../arrow/key-value.ts";
import type { RowType, SomeRowType } from "../row-codec/row-type.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { Rows } from "../table/rows.ts";
import { type StoredValue, tableOver } from "../table/stored-value.ts";
import type { FoundRow } from "./row-changes.ts";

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
