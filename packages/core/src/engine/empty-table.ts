/** Tables without rows, which stand in for a table whose rows are in partitions or in a shard. */
import type { Schema } from "apache-arrow";
import { memoize } from "../arrow/memoize.ts";
import { isSameKeyName, keyNameOf } from "../row-codec/composite-key.ts";
import type { TableDefinition } from "../table/definition.ts";
import { RowStore } from "./rows/row-store.ts";
import { Table } from "./table.ts";

const EMPTY_TABLES_MAX = 16;
/** A program may use one row type for any number of keys. */
const TABLE_NAMES_MAX = 1024;
/** Further names are kept only briefly. Collecting a table that has grown old costs more than making it. */
const RECENT_NAMES_MAX = 32;
type TablesByName = Map<string, readonly Table[]>;
const emptyTablesOf = memoize(
  (_: Schema): Record<"first" | "recent", TablesByName> => ({ first: new Map(), recent: new Map() }),
);
/** Shared, because making it takes time for each column. */
const noRowsOf = memoize((schema: Schema) => new RowStore({ schema, metadata: new Map() }));

/**
 * A table without rows, which nobody changes. It is kept, because row types are bound to it.
 *
 * @internal
 * @param name each has its own table, since errors and watches take the name from it later
 * @param definition is ignored if it has another key
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`
 */
export function emptyTable(
  name: string,
  schema: Schema,
  definition: TableDefinition | undefined,
  keyColumn: string,
): Table {
  const kept = emptyTablesOf(schema);
  const known = kept.first.get(name) ?? kept.recent.get(name) ?? [];
  let table = known.find((each) => each.definition === definition && each.keyColumn === keyColumn);
  if (table === undefined) {
    if (definition !== undefined && !isSameKeyName(keyNameOf(definition.key), keyColumn))
      return emptyTable(name, schema, undefined, keyColumn);
    table = new Table(name, noRowsOf(schema), keyColumn, definition);
    if (kept.recent.size === RECENT_NAMES_MAX) kept.recent = new Map();
    const byName = kept.first.size < TABLE_NAMES_MAX || kept.first.has(name) ? kept.first : kept.recent;
    byName.set(name, [table, ...known].slice(0, EMPTY_TABLES_MAX));
  }
  return table;
}
