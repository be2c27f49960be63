/** The output of `khonsu tables` and `khonsu describe`, as batches. No rows are fetched for it. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { describeTable, type ListOptions, type TableSummary, transferOf } from "@khonsu/core/tables";
import { batchOfRows, parseSchema, typeText } from "@khonsu/files/values";
import { type ConsistencyFlags, readingOptions } from "../../commands/flags/consistency-flags.ts";
import { keyAbsent } from "../key-absent.ts";
import type { StoreClient } from "../store-client.ts";

const TABLES = parseSchema(
  "table: utf8, rows: int64, bytes: int64, columns: int64, primary_key: utf8, indexes: utf8",
);
const COLUMNS = parseSchema("column: utf8, type: utf8, nullable: bool, primary_key: int64, indexes: utf8");

export async function tablesOf(
  store: StoreClient,
  flags: ConsistencyFlags & { readonly prefix?: string; readonly declared?: true },
): Promise<RecordBatch> {
  const bytesMin = flags.declared ? Number.POSITIVE_INFINITY : 0;
  const tables = await list(store, { prefix: flags.prefix, bytesMin }, flags);
  const rows = tables.map(({ key, rows, bytes, schema, definition }) => ({
    table: key,
    rows,
    bytes,
    columns: schema.fields.length,
    primary_key: definition?.key.join(", ") ?? null,
    indexes: definition?.indexes.map(({ name }) => name).join(", ") || null,
  }));
  return batchOfRows(rows, TABLES);
}

/** One row for each column, with its position in the primary key and the indexes that use it. */
export async function columnsOf(
  store: StoreClient,
  key: string,
  flags: ConsistencyFlags,
): Promise<RecordBatch> {
  const [table] = await list(store, { key }, flags);
  if (table === undefined) throw keyAbsent(key);
  const description = describeTable({ ...table, keyColumn: undefined }, table.rows);
  const indexes = Object.entries(description.indexes);
  const rows = description.columns.map(({ name, type, nullable }) => ({
    column: name,
    type: typeText(type),
    nullable,
    primary_key: description.key.indexOf(name) + 1 || null,
    indexes:
      indexes
        .filter(([, { on }]) => on.includes(name))
        .map(([index, { on, unique }]) => `${index} ${unique ? "unique " : ""}(${on.join(", ")})`)
        .join("; ") || null,
  }));
  return batchOfRows(rows, COLUMNS);
}

function list(store: StoreClient, options: ListOptions, flags: ConsistencyFlags): Promise<TableSummary[]> {
  return store.transact((tx) => transferOf(tx).listTables(options), readingOptions(flags));
}
