/** The effects of a row change on other transactions, for a store that certifies by comparing versions. */
import type { RecordBatch } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import type { Rows } from "../table/rows.ts";
import { entryReader } from "../table-index/index-entries.ts";
import { type IndexRange, isInRange, orderedName } from "../table-index/index-range.ts";
import { type SortValue, sortReader } from "../table-index/sort-value.ts";

/**
 * Whether one of the rows with these keys is in the range. A commit affects a read of the range if that holds
 * for its rows before or after it (TB-8; precision locking, Neumann, Mühlbauer and Kemper, SIGMOD 2015).
 *
 * @internal
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table has no such index
 */
export function hasRowInRange(
  table: Rows,
  keys: Iterable<KeyValue>,
  range: IndexRange,
  name: string,
): boolean {
  return table.entriesOf(range.index, keys, name).some((entry) => isInRange(entry, range));
}

/**
 * Like `hasRowInRange`, for rows that are not in the table yet.
 *
 * @internal
 * @param added rows with the columns of the table
 */
export function hasAddedRowInRange(
  table: Rows,
  added: RecordBatch,
  range: IndexRange,
  name: string,
): boolean {
  const { keyColumn, declaration: definition } = table;
  const entryAt = entryReader(added, { keyColumn, definition }, range.index, name);
  for (let row = 0; row < added.numRows; row++) if (isInRange(entryAt(row), range)) return true;
  return false;
}

/**
 * Names for the unique values that a change removes and adds (TB-6).
 *
 * @internal
 * @param keys the keys of the rows that are replaced or deleted
 * @param added rows with the columns of the table
 */
export function uniqueValuesOf(
  table: Rows,
  keys: readonly KeyValue[],
  added: readonly RecordBatch[],
  name: string,
): string[] {
  const names: string[] = [];
  for (const definition of table.declaration?.indexes ?? []) {
    if (!definition.unique) continue;
    const add = (values: readonly SortValue[]) =>
      values.includes(null) || names.push(orderedName(definition.name, values));
    for (const entry of table.entriesOf(definition.name, keys, name))
      add(entry.slice(0, definition.on.length));
    for (const { schema, data, numRows } of added) {
      const columns = definition.on.map(
        (column) => data.children[schema.fields.findIndex((f) => f.name === column)],
      );
      if (columns.includes(undefined)) continue;
      const readers = columns.map((column) => sortReader(column!.type));
      for (let row = 0; row < numRows; row++) add(readers.map((read, i) => read(columns[i]!, row)));
    }
  }
  return names;
}
