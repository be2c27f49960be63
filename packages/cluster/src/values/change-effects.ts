/** The effects of a row change on other transactions, for a store that certifies by comparing versions. */

import { isInRange, orderedName } from "@khonsu/core/internal";
import type { IndexRange } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { AddedRows, Rows } from "./rows.ts";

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
export function hasAddedRowInRange(table: Rows, added: AddedRows, range: IndexRange, name: string): boolean {
  return table.entriesFor(range.index, added, name).some((entry) => isInRange(entry, range));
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
  added: readonly AddedRows[],
  name: string,
): string[] {
  const names: string[] = [];
  for (const definition of table.declaration?.indexes ?? []) {
    if (!definition.unique) continue;
    const entries = table.entriesOf(definition.name, keys, name);
    for (const entry of entries.concat(
      ...added.map((rows) => table.entriesFor(definition.name, rows, name)),
    )) {
      const values = entry.slice(0, definition.on.length);
      if (!values.includes(null)) names.push(orderedName(definition.name, values));
    }
  }
  return names;
}
