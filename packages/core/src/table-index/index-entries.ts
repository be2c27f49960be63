/** The columns of the entries of an index, and the entries of rows that are in a batch. */
import type { RecordBatch } from "apache-arrow";
import { columnsOfKey, plainKeyName } from "../row-codec/composite-key.ts";
import type { TableDefinition } from "../table/definition.ts";
import { unknownIndex } from "./index-errors.ts";
import { type SortValue, sortReader } from "./sort-value.ts";

/** What the order of a table's rows depends on. @internal */
export interface IndexedBy {
  readonly keyColumn: string;
  readonly definition: TableDefinition | undefined;
}

/** The indexed columns, and then the other columns of the key, which break ties (TB-9). */
export function entryColumns(key: readonly string[], on: readonly string[]): string[] {
  return [...on, ...key.filter((name) => !on.includes(name))];
}

/**
 * Reads the entries that rows with the columns of a table have in one of its indexes.
 *
 * @internal
 * @param name the key of the table, for messages
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table has no such index
 */
export function entryReader(
  { schema, data }: RecordBatch,
  { keyColumn, definition }: IndexedBy,
  index: string,
  name: string,
): (row: number) => SortValue[] {
  const { names } = schema;
  const plain = plainKeyName(keyColumn);
  const key = definition?.key ?? (names.includes(plain) ? [plain] : columnsOfKey(keyColumn));
  const on = index === "" ? key : definition?.indexes.find((each) => each.name === index)?.on;
  if (on === undefined) throw unknownIndex(name, index, definition);
  const columns = entryColumns(key, on).map((column) => data.children[names.indexOf(column)]!);
  const readers = columns.map(({ type }) => sortReader(type));
  return (row) => readers.map((read, i) => read(columns[i]!, row));
}
