/** Has the engine create an empty table from column definitions, and reads the result from its catalog. */
import { Field, type RecordBatch } from "@khonsu/core/apache-arrow";
import type { ChangeContext } from "../change/run-change.ts";
import { runQuery } from "../query/run-query.ts";
import { DEFAULT } from "../tables/columns.ts";
import { unsupported } from "../text/check-statement.ts";
import { isName } from "../text/clauses.ts";
import { quotedName, quotedText } from "../text/quote.ts";
import { isSymbol, isWord, tokensOf } from "../text/tokens.ts";

export interface Columns {
  readonly fields: readonly Field[];
  readonly key: readonly string[] | undefined;
  readonly unique: readonly (readonly string[])[];
}

interface Catalog {
  readonly columns: readonly { readonly nullable: boolean; readonly fallback: string | null }[];
  readonly constraints: readonly { readonly type: string; readonly names: readonly string[] }[] | null;
}

const OWN = "WHERE database_name = current_database() AND table_name = 'definition'";
const CATALOG = `SELECT to_json({
  columns: (SELECT list({nullable: is_nullable, fallback: column_default} ORDER BY column_index)
    FROM duckdb_columns() ${OWN}),
  constraints: (SELECT list({type: constraint_type, names: constraint_column_names} ORDER BY constraint_index)
    FROM duckdb_constraints() ${OWN})
})::VARCHAR, definition.* FROM (SELECT 1) LEFT JOIN definition ON false`;

/** @param text the text between the parentheses of CREATE TABLE */
export async function interpretColumns(context: ChangeContext, text: string): Promise<Columns> {
  const row = await firstRow(context, CATALOG, `CREATE TABLE definition (${text})`);
  const { columns, constraints } = JSON.parse(row.getChildAt(0)!.get(0) as string) as Catalog;
  const fields: Field[] = [];
  for (const [i, { nullable, fallback }] of columns.entries()) {
    const { name, type, metadata } = row.schema.fields[i + 1]!;
    const value = fallback === null ? null : await defaultOf(context, text, name, fallback);
    fields.push(
      new Field(name, type, nullable, value === null ? metadata : new Map([...metadata, [DEFAULT, value]])),
    );
  }
  const named = (type: string) =>
    (constraints ?? []).filter((each) => each.type === type).map(({ names }) => names);
  return { fields, key: named("PRIMARY KEY")[0], unique: named("UNIQUE") };
}

/** The value of a default as text, after the cast to the type of its column. */
async function defaultOf(context: ChangeContext, text: string, name: string, expression: string) {
  if (!(await isConstant(context, expression)))
    throw unsupported(`DEFAULT ${expression}`, "Use a constant, or give the value in INSERT.");
  const query = `SELECT cast_to_type(${expression}, ${quotedName(name)})::VARCHAR FROM (SELECT 1) LEFT JOIN definition ON false`;
  const row = await firstRow(context, query, `CREATE TABLE definition (${text})`);
  return row.getChildAt(0)!.get(0) as string | null;
}

/** Whether the expression has the same value for every row, so that the value can be stored in its place. */
async function isConstant(context: ChangeContext, expression: string): Promise<boolean> {
  const tokens = tokensOf(expression);
  const names = [...tokens.entries()].filter(([, token]) => isName(token));
  if (names.some(([, { text }]) => /^(current_|localtime|session_user$|user$)/i.test(text))) return false;
  const isType = (at: number) => isWord(tokens[at - 1], "as") || isSymbol(tokens[at - 1], ":");
  const calls = names
    .filter(([at, token]) => isSymbol(tokens[at + 1], "(") && !isType(at) && !isWord(token, "cast"))
    .map(([, { text }]) => quotedText(text.toLowerCase()));
  if (calls.length === 0) return true;
  // Some overloads of a pure function count as less stable since they use the time zone, which is fixed here.
  // With one argument, age reads the clock.
  const query = `SELECT count(*) = 0 FROM (
    SELECT function_name FROM duckdb_functions() WHERE function_name IN (${calls.join()}) GROUP BY ALL
    HAVING function_name = 'age' OR count(*) FILTER (stability = 'CONSISTENT') = 0)`;
  return (await firstRow(context, query)).getChildAt(0)!.get(0) as boolean;
}

/** @param definition runs before the query, and is undone after it */
export async function firstRow(
  { engine, signal }: ChangeContext,
  query: string,
  definition?: string,
): Promise<RecordBatch> {
  const result = await runQuery(
    engine,
    query,
    { setup: "", definition, release: () => {} },
    undefined,
    signal,
  );
  for await (const batch of result) return batch;
  throw new Error("The engine has returned no row");
}
