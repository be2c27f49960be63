/** The tables of a planned statement, and their names in the engine. */
import type { Change } from "../planner/change.ts";
import type { Column } from "../tables/columns.ts";
import { MAIN, type TableName, type TableRef } from "../tables/names.ts";
import type { TableShape } from "../tables/table-shape.ts";
import { quotedName } from "../values/quote.ts";

/** A table as a statement names it. */
export interface PlannedTable extends TableName, TableShape {
  readonly ref: TableRef;
  /** The positions of the columns to load. If the statement reads another one, it runs again with all. */
  readonly needed: readonly number[];
  /** Whether the statement can read rows of the table. */
  readonly isRead: boolean;
  /** The positions of columns that the statement gets as the engine's copy holds them. */
  readonly raw?: readonly number[] | undefined;
}

export interface PlannedTarget extends Change {
  readonly table: PlannedTable;
  /** Whether the statement also reads the table in a FROM, as in a subquery. */
  readonly isReadAgain: boolean;
}

export function schemaFor({ schema }: TableName): string {
  return schema === MAIN ? "" : `CREATE SCHEMA IF NOT EXISTS ${quotedName(schema)};`;
}

export function pathOf({ schema, name }: TableName): string {
  return `${quotedName(schema)}.${quotedName(name)}`;
}

/** The positions of the columns with these names, in any case. */
export function positionsOf(columns: readonly Column[], names: readonly string[]): readonly number[] {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  return columns.flatMap(({ name }, i) => (wanted.has(name.toLowerCase()) ? [i] : []));
}
