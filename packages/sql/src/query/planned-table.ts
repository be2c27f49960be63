/** The tables of a planned statement, and their names in the engine. */
import type { Column } from "../tables/columns.ts";
import { MAIN, type TableName, type TableRef } from "../tables/names.ts";
import type { TableShape } from "../tables/table-shape.ts";
import type { ChangeTarget } from "../text/change-target.ts";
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

export type PlannedTarget = ChangeTarget & {
  readonly table: PlannedTable;
  /** Whether the engine's plan reads the table in another place too. */
  readonly isReadAgain?: boolean | undefined;
  /** Whether a conflict clause runs on a table without constraints. A last column has each row's action. */
  readonly isUnconstrained?: boolean | undefined;
  /** Undefined if the statement runs on the scratch table as it is. */
  readonly form?: ScratchForm | undefined;
};

/** How an UPDATE or DELETE runs on the scratch table. */
export interface ScratchForm {
  /** Without RETURNING. */
  readonly text: string;
  /** Whether it changes a table of another name, because it also reads the table. It then reads a view. */
  readonly isRedirected: boolean;
  /** Whether RETURNING could reach the extra column. */
  readonly returnsRow: boolean;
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

/** The scratch table of a change that also reads its target. */
export const SCRATCH = quotedName("khonsu:target");

export function isInsert({ kind }: PlannedTarget): boolean {
  return kind === "insert" || kind === "upsert";
}
