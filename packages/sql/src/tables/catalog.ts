/** The list of tables, and the views of `information_schema`. */
import type { TransactionContext } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { batchTableOf, type IndexDefinition, keyIndexOf } from "@khonsu/core/tables";
import { ownSchema } from "@khonsu/core/values";
import { batchOfRows, type PlainRow, parseSchema } from "@khonsu/files/values";
import { SqlError } from "../sql-error.ts";
import { quotedText } from "../text/quote.ts";
import { columnsOf } from "./columns.ts";
import { summariesOf } from "./listing.ts";
import { mapInSlices } from "./many-keys.ts";
import { MAIN, nameOf } from "./names.ts";

/** Schema metadata of a table that CREATE TABLE made without a key. No key is inferred for it. */
export const NO_KEY = "khonsu:no_key";

export interface ListedTable {
  readonly key: string;
  readonly schema: Schema;
  readonly rows: number;
  /** Those of a declared table, with the key first. */
  readonly indexes: readonly IndexDefinition[];
}

/** All tables in the order of their keys. */
export async function listTables(tx: TransactionContext): Promise<readonly ListedTable[]> {
  return mapInSlices(await summariesOf(tx), ({ key, schema, rows, definition }) => ({
    key,
    schema: ownSchema(schema),
    rows,
    indexes: definition ? [{ name: "", on: definition.key, unique: true }, ...definition.indexes] : [],
  }));
}

/** The declared or working key, or else the store's key column if the table has it. */
export async function primaryKeyOf(
  tx: TransactionContext,
  { indexes, key, schema }: ListedTable,
): Promise<readonly string[]> {
  if (indexes.length > 0) return indexes[0]!.on;
  const table = batchTableOf(tx, key);
  const keyColumn = (await table?.metadata())?.keyColumn;
  if (keyColumn !== undefined) return keyIndexOf(keyColumn).on;
  const inferred = table?.defaultKey ?? "id";
  return !schema.metadata.has(NO_KEY) && schema.fields.some(({ name }) => name === inferred)
    ? [inferred]
    : [];
}

interface View {
  readonly columns: string;
  rows(tables: readonly ListedTable[]): readonly PlainRow[];
}

const TABLE = "table_catalog: utf8, table_schema: utf8, table_name: utf8";
const CONSTRAINT = `constraint_catalog: utf8, constraint_schema: utf8, constraint_name: utf8, ${TABLE}`;

function tableOf({ key }: ListedTable): PlainRow {
  const { schema, name } = nameOf(key);
  return { table_schema: schema, table_name: name };
}

function constraintsOf(table: ListedTable) {
  const { schema, name } = nameOf(table.key);
  return table.indexes
    .filter(({ unique }) => unique)
    .map((index) => ({
      index,
      row: { ...tableOf(table), constraint_schema: schema, constraint_name: index.name || `${name}_pkey` },
    }));
}

const LIST: View = {
  columns: "schema: utf8, name: utf8, rows: int64",
  rows: (tables) => tables.map(({ key, rows }) => ({ ...nameOf(key), rows })),
};

const VIEWS: ReadonlyMap<string, View> = new Map(
  Object.entries({
    schemata: {
      columns: "catalog_name: utf8, schema_name: utf8",
      rows: (tables) =>
        [...new Set([MAIN, ...tables.map(({ key }) => nameOf(key).schema)])].map((name) => ({
          schema_name: name,
        })),
    },
    tables: {
      columns: `${TABLE}, table_type: utf8`,
      rows: (tables) => tables.map((table) => ({ ...tableOf(table), table_type: "BASE TABLE" })),
    },
    columns: {
      columns: `${TABLE}, column_name: utf8, ordinal_position: int32, column_default: utf8, is_nullable: utf8, data_type: utf8`,
      rows: (tables) =>
        tables.flatMap((table) =>
          columnsOf(table.schema).map((column, i) => ({
            ...tableOf(table),
            column_name: column.name,
            ordinal_position: i + 1,
            column_default: column.default === undefined ? null : quotedText(column.default),
            is_nullable: column.isNullable && !table.indexes[0]?.on.includes(column.name) ? "YES" : "NO",
            data_type: column.type,
          })),
        ),
    },
    table_constraints: {
      columns: `${CONSTRAINT}, constraint_type: utf8`,
      rows: (tables) =>
        tables.flatMap(constraintsOf).map(({ index, row }) => ({
          ...row,
          constraint_type: index.name === "" ? "PRIMARY KEY" : "UNIQUE",
        })),
    },
    key_column_usage: {
      columns: `${CONSTRAINT}, column_name: utf8, ordinal_position: int32`,
      rows: (tables) =>
        tables
          .flatMap(constraintsOf)
          .flatMap(({ index, row }) =>
            index.on.map((name, i) => ({ ...row, column_name: name, ordinal_position: i + 1 })),
          ),
    },
  } satisfies Record<string, View>),
);

/** @param name a view of `information_schema`; undefined for the list of SHOW TABLES */
export function catalogSchema(name: string | undefined): Schema {
  return parseSchema(viewNamed(name).columns);
}

/** @param name as for `catalogSchema` */
export async function readCatalog(tx: TransactionContext, name: string | undefined): Promise<RecordBatch> {
  return batchOfRows(viewNamed(name).rows(await listTables(tx)), catalogSchema(name));
}

function viewNamed(name: string | undefined): View {
  const view = name === undefined ? LIST : VIEWS.get(name);
  if (view === undefined) {
    const message = `There is no table information_schema.${name}; there is ${[...VIEWS.keys()].join(", ")}`;
    throw new SqlError("KHONSU_TABLE_ABSENT", message);
  }
  return view;
}
