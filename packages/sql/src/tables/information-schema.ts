/** The views of `information_schema`, and the list of SHOW TABLES. */
import type { TransactionContext } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { columnsOfCondition } from "@khonsu/core/tables";
import { batchOfRows, type PlainRow, parseSchema } from "@khonsu/files/values";
import { SqlError } from "../sql-error.ts";
import { foreignKeysOf, type ListedTable, listTables } from "./catalog.ts";
import { columnsOf } from "./columns.ts";
import { MAIN, nameOf } from "./names.ts";
import { conditionText, defaultText, keyNameOf } from "./rule-text.ts";

interface View {
  readonly columns: string;
  rows(tables: readonly ListedTable[]): readonly PlainRow[];
}

interface Constraint {
  readonly type: "PRIMARY KEY" | "UNIQUE" | "FOREIGN KEY" | "CHECK";
  /** The columns of `CONSTRAINT` and `TABLE`. */
  readonly row: PlainRow;
  readonly on: readonly string[];
  /** The table and the columns that it uses, which for a reference are those of the parent. */
  readonly used: { readonly key: string; readonly on: readonly string[] };
  readonly isDeferred: boolean;
}

const TABLE = "table_catalog: utf8, table_schema: utf8, table_name: utf8";
const CONSTRAINT = "constraint_catalog: utf8, constraint_schema: utf8, constraint_name: utf8";

function tableOf(key: string): PlainRow {
  const { schema, name } = nameOf(key);
  return { table_schema: schema, table_name: name };
}

function constraintOf(key: string, name: string): PlainRow {
  return { constraint_schema: nameOf(key).schema, constraint_name: name };
}

function constraintsOf({ key, schema, indexes, rules }: ListedTable): readonly Constraint[] {
  const own = (type: Constraint["type"], name: string, on: readonly string[]): Constraint => {
    return {
      type,
      row: { ...tableOf(key), ...constraintOf(key, name) },
      on,
      used: { key, on },
      isDeferred: false,
    };
  };
  return [
    ...indexes
      .filter(({ unique }) => unique)
      .map(({ name, on }) =>
        name === "" ? own("PRIMARY KEY", keyNameOf(key, schema), on) : own("UNIQUE", name, on),
      ),
    ...rules.references.map(({ name, on, table, to, deferred }) => ({
      ...own("FOREIGN KEY", name, on),
      used: { key: table, on: to },
      isDeferred: deferred,
    })),
    ...rules.checks.map(({ name, condition }) => own("CHECK", name, columnsOfCondition(condition))),
  ];
}

/** A reference is verified at the end of a statement, which the standard calls NO ACTION. */
function ruleOf(action: string): string {
  return action === "restrict" ? "NO ACTION" : action.toUpperCase();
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
      rows: (tables) => tables.map(({ key }) => ({ ...tableOf(key), table_type: "BASE TABLE" })),
    },
    columns: {
      columns: `${TABLE}, column_name: utf8, ordinal_position: int32, column_default: utf8, is_nullable: utf8, data_type: utf8`,
      rows: (tables) =>
        tables.flatMap(({ key, schema, indexes: [first], rules }) =>
          columnsOf(schema).map((column, i) => ({
            ...tableOf(key),
            column_name: column.name,
            ordinal_position: i + 1,
            column_default: defaultText(key, schema.fields[i]!, rules.defaults) ?? null,
            is_nullable:
              column.isNullable && !(first?.name === "" && first.on.includes(column.name)) ? "YES" : "NO",
            data_type: column.type,
          })),
        ),
    },
    table_constraints: {
      columns: `${CONSTRAINT}, ${TABLE}, constraint_type: utf8, is_deferrable: utf8, initially_deferred: utf8`,
      rows: (tables) =>
        tables.flatMap(constraintsOf).map(({ type, row, isDeferred }) => {
          const deferred = isDeferred ? "YES" : "NO";
          return { ...row, constraint_type: type, is_deferrable: deferred, initially_deferred: deferred };
        }),
    },
    key_column_usage: {
      columns: `${CONSTRAINT}, ${TABLE}, column_name: utf8, ordinal_position: int32, position_in_unique_constraint: int32`,
      rows: (tables) =>
        tables.flatMap(constraintsOf).flatMap(({ type, row, on }) =>
          (type === "CHECK" ? [] : on).map((name, i) => ({
            ...row,
            column_name: name,
            ordinal_position: i + 1,
            position_in_unique_constraint: type === "FOREIGN KEY" ? i + 1 : null,
          })),
        ),
    },
    constraint_column_usage: {
      columns: `${TABLE}, column_name: utf8, ${CONSTRAINT}`,
      rows: (tables) =>
        tables
          .flatMap(constraintsOf)
          .flatMap(({ row, used }) =>
            used.on.map((name) => ({ ...row, ...tableOf(used.key), column_name: name })),
          ),
    },
    referential_constraints: {
      columns: `${CONSTRAINT}, unique_constraint_catalog: utf8, unique_constraint_schema: utf8, unique_constraint_name: utf8, match_option: utf8, update_rule: utf8, delete_rule: utf8`,
      rows: (tables) =>
        tables.flatMap((table) =>
          foreignKeysOf(table, tables).map(({ name, parent, onUpdate, onDelete }) => ({
            ...constraintOf(table.key, name),
            unique_constraint_schema: parent.schema,
            unique_constraint_name: parent.keyName,
            match_option: "NONE",
            update_rule: ruleOf(onUpdate),
            delete_rule: ruleOf(onDelete),
          })),
        ),
    },
    check_constraints: {
      columns: `${CONSTRAINT}, check_clause: utf8`,
      rows: (tables) =>
        tables.flatMap(({ key, rules }) =>
          rules.checks.map(({ name, condition }) => ({
            ...constraintOf(key, name),
            check_clause: conditionText(condition),
          })),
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
