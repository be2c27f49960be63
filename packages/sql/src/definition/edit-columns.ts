/** The actions on the columns of a table. */
import { type DefaultOptions, KhonsuError } from "@khonsu/core";
import { type Data, DataType, type Field } from "@khonsu/core/apache-arrow";
import { columnsOfCondition, SQL_DEFAULT } from "@khonsu/core/tables";
import { batchFromColumns } from "../batches/fitted.ts";
import type { ColumnDefault, ColumnDefinition, ColumnType } from "../parse/definition.ts";
import { columnsOf } from "../tables/columns.ts";
import { engineDefault } from "../tables/engine-default.ts";
import { unsupported } from "../text/check-statement.ts";
import { listText } from "../text/dump-literals.ts";
import { tokensOf } from "../text/tokens.ts";
import { isExact } from "../values/exact-numeric.ts";
import { quotedName, quotedText } from "../values/quote.ts";
import { sqlTypeOf } from "../values/sql-type.ts";
import { checkLengths, lengthOf, withLength } from "../values/text-length.ts";
import { dropKey, dropReferrers } from "./edit-constraints.ts";
import { castTo, columnOf, evaluate, fieldsOf, isConstant } from "./evaluate.ts";
import { invalid } from "./find-table.ts";
import { newSequence, sequenceValue } from "./sequences.ts";
import type { EditedColumn, TableEdit } from "./table-edit.ts";

export async function addColumns(edit: TableEdit, columns: readonly ColumnDefinition[]): Promise<void> {
  for (const [i, field] of (await fieldsOf(edit.context, columns)).entries()) {
    if (edit.findColumn(field.name) !== undefined) throw takenName(field.name);
    const column: EditedColumn = { field, source: -1 };
    edit.columns.push(column);
    await setDefault(edit, column, columns[i]!.default);
    const hasDefault = column.rule !== undefined || column.field.metadata.has(SQL_DEFAULT);
    if (edit.stored !== undefined && (hasDefault || !field.nullable)) await fill(edit, column);
  }
}

/** Gives the existing rows the default of a new column. */
async function fill(edit: TableEdit, column: EditedColumn): Promise<void> {
  const { field, rule } = column;
  const rows = await edit.storedRows();
  const constant = field.metadata.get(SQL_DEFAULT);
  if (rule === undefined && constant === undefined && rows.numRows > 0)
    throw invalid(
      `The column ${JSON.stringify(field.name)} is NOT NULL and the table has rows: give it a DEFAULT`,
    );
  let expression = constant === undefined ? "NULL" : quotedText(constant);
  if (rule?.kind === "sequence") {
    expression = `row_number() OVER () - 1 + ${rule.start ?? 1}`;
    column.rule = { ...rule, start: (rule.start ?? 1) + rows.numRows };
  } else if (rule !== undefined) expression = engineDefault(rule, field);
  setValues(column, await columnOf(edit.context, expression, field, { key: edit.key, rows }));
}

/** @throws SqlError if a text is too long for the column */
function setValues(column: EditedColumn, data: Data): void {
  checkLengths(batchFromColumns([column.field], [data], data.length));
  column.data = data;
}

export async function setDefault(
  edit: TableEdit,
  column: EditedColumn,
  given: ColumnDefault | undefined,
): Promise<void> {
  const constant = given?.kind === "constant" ? await constantOf(edit, given.text, column.field) : null;
  column.field = withConstant(column.field, constant);
  column.rule =
    given === undefined || given.kind === "constant" ? undefined : await ruleOf(edit, column, given);
}

async function ruleOf(edit: TableEdit, column: EditedColumn, given: ColumnDefault): Promise<DefaultOptions> {
  if (given.kind === "sequence") return newSequence(edit, column, given);
  if (given.kind === "uuidv4" || given.kind === "uuidv7")
    return { kind: "uuid", version: given.kind === "uuidv4" ? 4 : 7 };
  const { type } = column.field;
  if (DataType.isDate(type) || (DataType.isTimestamp(type) && given.kind === "now")) return { kind: "now" };
  const [what, wanted] = given.kind === "now" ? ["time", "TIMESTAMP"] : ["date", "DATE"];
  throw unsupported(
    `The current ${what} as the DEFAULT of ${sqlTypeOf(column.field)}`,
    `Use a column of ${wanted}.`,
  );
}

/** The value of a default as text, after the cast to the type of its column. */
async function constantOf({ context }: TableEdit, expression: string, field: Field): Promise<string | null> {
  if (!(await isConstant(context, expression)))
    throw unsupported(
      `DEFAULT ${expression}`,
      "Use a constant, now(), gen_random_uuid() or a serial column.",
    );
  const type = sqlTypeOf(field) ?? "VARCHAR";
  const [first] = tokensOf(expression);
  const isArray = type.endsWith("]") && first?.kind === "string" && first.text.startsWith("{");
  const value = isArray ? quotedText(listText(first.text)) : expression;
  return (await evaluate(context, `${castTo(field, value)}::VARCHAR`)) as string | null;
}

function withConstant(field: Field, value: string | null): Field {
  if ((field.metadata.get(SQL_DEFAULT) ?? null) === value) return field;
  const metadata = new Map(field.metadata);
  if (value === null) metadata.delete(SQL_DEFAULT);
  else metadata.set(SQL_DEFAULT, value);
  return field.clone({ metadata });
}

export function setRequired(edit: TableEdit, column: EditedColumn, isRequired: boolean): void {
  const { name, nullable } = column.field;
  if (!isRequired && edit.primaryKey?.on.includes(name))
    throw invalid(`The column ${JSON.stringify(name)} is part of the primary key, which cannot hold null`);
  if (nullable === isRequired) column.field = column.field.clone({ nullable: !isRequired });
}

export function restart(column: EditedColumn, next: bigint): void {
  const { rule, field } = column;
  if (rule?.kind !== "sequence") throw invalid(`The column ${JSON.stringify(field.name)} has no sequence`);
  // Only a stored sequence has an id.
  if ("id" in rule) column.restart = sequenceValue(next);
  else column.rule = { ...rule, start: sequenceValue(next) };
}

export async function setType(
  edit: TableEdit,
  column: EditedColumn,
  type: ColumnType,
  using: string | undefined,
): Promise<void> {
  const { context, key } = edit;
  const old = column.field;
  const [typed] = await fieldsOf(context, [{ name: "value", ...type, isRequired: !old.nullable }]);
  const field = typed!.clone({ name: old.name });
  const isSame = sqlTypeOf(old) === sqlTypeOf(field) && isExact(old) === isExact(field);
  if (using === undefined && isSame && !DataType.isNull(old.type))
    return setLength(edit, column, type.length);
  const own = quotedName(columnsOf(edit.schema)[edit.columns.indexOf(column)]!.name);
  const data = await columnOf(context, using ?? own, field, { key, rows: await edit.rows() });
  const constant = old.metadata.get(SQL_DEFAULT);
  const recast = (text: string) =>
    constantOf(edit, `CAST(${quotedText(text)} AS ${sqlTypeOf(old) ?? "VARCHAR"})`, field);
  column.field = withConstant(field, constant === undefined ? null : await recast(constant));
  setValues(column, data);
}

/** The store changes the metadata of a field only together with its values, so they are written again. */
async function setLength(edit: TableEdit, column: EditedColumn, length: number | undefined): Promise<void> {
  if (lengthOf(column.field) === length) return;
  const [{ schema, data }, position] = [await edit.rows(), edit.columns.indexOf(column)];
  column.field = withLength(schema.fields[position]!, length);
  setValues(column, data.children[position]!);
}

/** As in PostgreSQL, the table's own indexes and rules go with a column that they use. */
export async function dropColumn(edit: TableEdit, column: EditedColumn, cascades: boolean): Promise<void> {
  const { name } = column.field;
  if (edit.primaryKey?.on.includes(name)) {
    if (!cascades) throw keyUses(edit.key, name);
    dropKey(edit);
  }
  if (cascades) await dropReferrers(edit, (to) => to.includes(name));
  edit.columns = edit.columns.filter((each) => each !== column);
  edit.indexes = edit.indexes.filter(({ on }) => !on.includes(name));
  edit.references = edit.references.filter(({ on }) => !on.includes(name));
  edit.checks = edit.checks.filter(({ condition }) => !columnsOfCondition(condition).includes(name));
}

function keyUses(table: string, column: string): KhonsuError {
  const why = `the key uses the column ${JSON.stringify(column)}. Drop the key first, or add CASCADE`;
  return new KhonsuError(
    "KHONSU_SCHEMA_MISMATCH",
    `Cannot change the definition of ${JSON.stringify(table)}: ${why}`,
  );
}

export function takenName(name: string): Error {
  return invalid(`The table already has a column ${JSON.stringify(name)}`);
}
