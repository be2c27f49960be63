/** Has the engine interpret the types and expressions of a definition. */
import { type Data, type Field, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { fittedFrom } from "../batches/fitted.ts";
import type { ChangeContext } from "../change/change-run.ts";
import type { ColumnDefinition } from "../parse/definition.ts";
import { type Inputs, openInputs } from "../query/inputs.ts";
import { treeOf } from "../query/plan.ts";
import { pathOf } from "../query/planned-table.ts";
import { batchOfResult, runQuery } from "../query/run-query.ts";
import { guardedQuery } from "../query/speller.ts";
import { SqlError } from "../sql-error.ts";
import { columnsOf } from "../tables/columns.ts";
import { MAIN, nameOf } from "../tables/names.ts";
import { isName } from "../text/clauses.ts";
import { castToColumn } from "../text/exact-assignment.ts";
import { isSymbol, isWord, tokensOf } from "../text/tokens.ts";
import { asExact, isExact } from "../values/exact-numeric.ts";
import { quotedName, quotedText } from "../values/quote.ts";
import { sqlTypeOf } from "../values/sql-type.ts";
import { withLength } from "../values/text-length.ts";

const NO_INPUTS: Inputs = { setup: "", release: () => {} };

/** The fields for columns, without their defaults. Names are quoted: DuckDB reserves more than PostgreSQL. */
export async function fieldsOf(
  context: ChangeContext,
  columns: readonly Omit<ColumnDefinition, "default">[],
): Promise<readonly Field[]> {
  const definition = `CREATE TABLE definition (${columns.map(({ name, type }) => `${quotedName(name)} ${type}`).join(", ")})`;
  const { schema } = await resultOf(context, "FROM definition", { ...NO_INPUTS, definition });
  return schema.fields.map((field, i) => {
    const { isExact, isRequired, length } = columns[i]!;
    return withLength(isExact ? asExact(field) : field, length).clone({ nullable: !isRequired });
  });
}

/** An expression with the cast to the type of a column. */
export function castTo(field: Field, expression: string): string {
  const column = { name: field.name, type: sqlTypeOf(field) ?? "VARCHAR", isExact: isExact(field) };
  return castToColumn(column, expression);
}

/** The value of an expression without columns. */
export async function evaluate(context: ChangeContext, expression: string): Promise<unknown> {
  return (await resultOf(context, await guarded(context, `SELECT ${expression}`), NO_INPUTS))
    .getChildAt(0)!
    .get(0);
}

/** A column that has the value of an expression for each row of a table. */
export async function columnOf(
  context: ChangeContext,
  expression: string,
  field: Field,
  table: { readonly key: string; readonly rows: RecordBatch },
): Promise<Data> {
  const { rows, key } = table;
  const columns = columnsOf(rows.schema);
  const names = new Set(tokensOf(expression).map(({ text }) => text.toLowerCase()));
  const needed = columns.flatMap(({ name }, i) => (names.has(name.toLowerCase()) ? [i] : []));
  const shape = { schemaOfRows: rows.schema, columns, metadata: undefined, constraints: [] };
  const planned = { ...shape, schema: MAIN, name: nameOf(key).name, ref: { key }, needed, isRead: true };
  const source = needed.length === 0 ? `range(${rows.numRows})` : pathOf(planned);
  const query = await guarded(context, `SELECT ${castTo(field, expression)} FROM ${source}`);
  const given = new Map([[planned.ref, rows]]);
  const inputs =
    needed.length === 0
      ? NO_INPUTS
      : (await openInputs(context.cache, context.snapshot, [planned], { isQuery: false, given }))!;
  const result = await resultOf(context, query, inputs);
  if (result.numRows !== rows.numRows)
    throw new SqlError("KHONSU_SQL_INVALID", `${expression} does not give one value for each row`);
  return fittedFrom(result, 0, new Schema([field.clone({ nullable: true })])).data.children[0]!;
}

/** Whether the expression has the same value for every row, so that the value can be stored in its place. */
export async function isConstant(context: ChangeContext, expression: string): Promise<boolean> {
  const tokens = tokensOf(expression);
  const names = [...tokens.entries()].filter(([, token]) => isName(token));
  if (names.some(([, { text }]) => /^(current_|localtime|session_user$|user$)/i.test(text))) return false;
  if (tokens.some((token) => isWord(token, "select"))) return false;
  const isType = (at: number) => isWord(tokens[at - 1], "as") || isSymbol(tokens[at - 1], ":");
  const calls = names
    .filter(([at, token]) => isSymbol(tokens[at + 1], "(") && !isType(at) && !isWord(token, "cast", "error"))
    .map(([, { text }]) => quotedText(text.toLowerCase()));
  if (calls.length === 0) return true;
  // Some overloads of a pure function count as less stable since they use the time zone, which is fixed here.
  // With one argument, age reads the clock.
  const query = `count(*) = 0 FROM (
    SELECT function_name FROM duckdb_functions() WHERE function_name IN (${calls.join()}) GROUP BY ALL
    HAVING function_name = 'age' OR count(*) FILTER (stability = 'CONSISTENT') = 0)`;
  return (await evaluate(context, query)) as boolean;
}

/** The value of a default or of USING is stored, so it gets the checks of a change (SQ-27). */
async function guarded({ engine, signal }: ChangeContext, query: string): Promise<string> {
  const tree = await treeOf(engine, query, signal);
  return (tree && (await guardedQuery(engine, tree, [], signal))) ?? query;
}

async function resultOf(
  { engine, signal }: ChangeContext,
  query: string,
  inputs: Inputs,
): Promise<RecordBatch> {
  try {
    return await batchOfResult(await runQuery(engine, query, inputs, undefined, signal));
  } catch (error) {
    if (!(error instanceof SqlError) || error.position === undefined) throw error;
    // The position is one in this query, which the user has not written.
    throw new SqlError(error.code, error.message, { cause: error.cause });
  }
}
