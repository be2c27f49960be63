/** The statements that create the same tables and indexes in a peer. */
import { DataType } from "apache-arrow";
import { TABLE_NAMES, TABLES, type TableName } from "./schema.ts";

export interface Dialect {
  readonly timestamp: string;
  /** What follows the list of a table's columns. */
  optionsOf(table: TableName): string;
}

/** Only Khonsu needs a key for the history, so the peers are spared that index. */
export function sqlKeyOf(table: TableName): readonly string[] {
  return table === "history" ? [] : TABLES[table].keyColumns;
}

export function sqlSchema(dialect: Dialect): string {
  return TABLE_NAMES.flatMap((table) => statementsOf(table, dialect)).join("\n");
}

function statementsOf(table: TableName, dialect: Dialect): string[] {
  const { schema, indexes } = TABLES[table];
  const parts = schema.fields.map(
    ({ name, type, nullable }) => `${name} ${sqlTypeOf(type, dialect)}${nullable ? "" : " not null"}`,
  );
  if (sqlKeyOf(table).length > 0) parts.push(`primary key (${sqlKeyOf(table).join(", ")})`);
  return [
    `create table ${table} (${parts.join(", ")}) ${dialect.optionsOf(table)};`,
    ...Object.entries(indexes).map(
      ([name, { on }]) => `create index ${name} on ${table} (${on.join(", ")});`,
    ),
  ];
}

function sqlTypeOf(type: DataType, { timestamp }: Dialect): string {
  if (DataType.isTimestamp(type)) return timestamp;
  if (DataType.isFloat(type)) return "bigint";
  return DataType.isInt(type) ? "integer" : "text";
}
