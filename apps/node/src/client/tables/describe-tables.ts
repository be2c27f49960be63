/** The output of `khonsu tables` and `khonsu describe`, as batches. No rows are fetched for it. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  columnsOfCondition,
  describeTable,
  type ListOptions,
  NO_RULES,
  SQL_DEFAULT,
  type TableSummary,
  transferOf,
} from "@khonsu/core/tables";
import { batchOfRows, type PlainRow, parseSchema, typeText } from "@khonsu/files/values";
import { type ConsistencyFlags, readingOptions } from "../../commands/flags/consistency-flags.ts";
import { keyAbsent } from "../key-absent.ts";
import type { StoreClient } from "../store-client.ts";

const TABLES = parseSchema(
  "table: utf8, rows: int64, bytes: int64, columns: int64, primary_key: utf8, indexes: utf8",
);
const COLUMNS = "column: utf8, type: utf8, nullable: bool, primary_key: int64, indexes: utf8";
const RULES = "default: utf8, references: utf8, checks: utf8, referenced_by: utf8";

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

/**
 * One row for each column, with its position in the primary key and the indexes that use it. Only a table
 * with defaults or rules gets the columns for them.
 */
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
  const hasDefaults = table.schema.fields.some(({ metadata }) => metadata.has(SQL_DEFAULT));
  if (table.definition?.rules === undefined && !hasDefaults) return batchOfRows(rows, parseSchema(COLUMNS));
  const rules = await rulesByColumn(store, table, flags);
  return batchOfRows(
    rows.map((row, i) => ({ ...row, ...rules[i] })),
    parseSchema(`${COLUMNS}, ${RULES}`),
  );
}

async function rulesByColumn(
  store: StoreClient,
  { key, schema, definition }: TableSummary,
  flags: ConsistencyFlags,
): Promise<readonly PlainRow[]> {
  // The package is not bundled with the command, so loading it takes time.
  const { conditionText, defaultText, referenceText } = await import("@khonsu/sql/internal");
  const { defaults, references, checks, referrers } = definition?.rules ?? NO_RULES;
  const children = (await Promise.all(referrers.map((each) => list(store, { key: each }, flags)))).flat();
  const incoming = children.flatMap((child) =>
    (child.definition?.rules?.references ?? []).flatMap(({ table, on, to }) =>
      table === key ? { child: child.key, on, to } : [],
    ),
  );
  const joined = (texts: readonly string[]) => texts.join("; ") || null;
  return schema.fields.map((field) => ({
    default: defaultText(key, field, defaults) ?? null,
    references: joined(
      references
        .filter(({ on }) => on.includes(field.name))
        .map((each) => `${each.name} ${referenceText(each)}`),
    ),
    checks: joined(
      checks
        .filter(({ condition }) => columnsOfCondition(condition).includes(field.name))
        .map(({ name, condition }) => `${name} (${conditionText(condition)})`),
    ),
    referenced_by: joined(
      incoming
        .filter(({ to }) => to.includes(field.name))
        .map(({ child, on }) => `${child} (${on.join(", ")})`),
    ),
  }));
}

function list(store: StoreClient, options: ListOptions, flags: ConsistencyFlags): Promise<TableSummary[]> {
  return store.transact((tx) => transferOf(tx).listTables(options), readingOptions(flags));
}
