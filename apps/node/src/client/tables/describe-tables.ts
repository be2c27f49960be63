/** The output of `khonsu tables` and `khonsu describe`, as batches. No rows are fetched for it. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  columnsOfCondition,
  describePartitioning,
  describeTable,
  internalsOf,
  type ListOptions,
  NO_RULES,
  SQL_DEFAULT,
  type TableSummary,
} from "@khonsu/core/tables";
import { typeText } from "@khonsu/files/internal/values";
import { batchOfRows, type PlainRow, parseSchema } from "@khonsu/files/values";
import type { ConsistencyFlags } from "../../flags/consistency-flags.ts";
import { keyAbsent } from "../../tables/key-absent.ts";
import { readingOptions } from "../reading-options.ts";
import type { StoreClient } from "../store-client.ts";

const TABLES = "table: utf8, rows: int64, bytes: int64, columns: int64, primary_key: utf8, indexes: utf8";
const COLUMNS = "column: utf8, type: utf8, nullable: bool, primary_key: int64, indexes: utf8";
const RULES = "default: utf8, references: utf8, checks: utf8, referenced_by: utf8";
const PARTITIONING = "partitioning: utf8";
const PARTITIONS = parseSchema("partition: int64, shard: int64, rows: int64, bytes: int64");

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
    ...(definition?.partitioning && { partitioning: describePartitioning(definition.partitioning) }),
  }));
  const hasPartitions = rows.some((row) => "partitioning" in row);
  return batchOfRows(rows, parseSchema(hasPartitions ? `${TABLES}, ${PARTITIONING}` : TABLES));
}

/** @throws KhonsuError `KHONSU_KEY_ABSENT` */
export async function summaryOfTable(
  store: StoreClient,
  key: string,
  flags: ConsistencyFlags,
): Promise<TableSummary> {
  const [table] = await list(store, { key }, flags);
  if (table === undefined) throw keyAbsent(key);
  return table;
}

/**
 * One row for each partition. A store in a directory has no shards, and a missing partition only a number.
 */
export function partitionsOf({ definition, partitions = [] }: TableSummary): RecordBatch {
  const rows = Array.from({ length: definition?.partitioning?.count ?? 0 }, (_, partition) => {
    const {
      shard = null,
      rows = null,
      bytes = null,
    } = partitions.find(({ number }) => number === partition) ?? {};
    return { partition, shard, rows, bytes };
  });
  return batchOfRows(rows, PARTITIONS);
}

/**
 * One row for each column, with its position in the primary key and the indexes that use it. Only a table
 * with defaults, rules or partitions gets the columns for them.
 */
export async function columnsOf(
  store: StoreClient,
  table: TableSummary,
  flags: ConsistencyFlags,
): Promise<RecordBatch> {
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
  const hasRules = table.definition?.rules !== undefined || hasDefaults;
  const rules = hasRules ? await rulesByColumn(store, table, flags) : [];
  const partitioning = table.definition?.partitioning;
  // A copied table has no partition columns, so its key stands in for them.
  const marked = partitioning?.by.length === 0 ? description.key : (partitioning?.by ?? []);
  const partitioningOf = (column: string) =>
    marked.includes(column) && { partitioning: describePartitioning(partitioning) };
  return batchOfRows(
    rows.map((row, i) => ({ ...row, ...rules[i], ...partitioningOf(row.column) })),
    parseSchema([COLUMNS, ...(hasRules ? [RULES] : []), ...(partitioning ? [PARTITIONING] : [])].join(", ")),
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
  return store.transact((tx) => internalsOf(tx).listTables(options), readingOptions(flags));
}
