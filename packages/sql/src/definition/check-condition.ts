/** Translates the condition of CHECK into the data of a rule. The engine evaluates its constants. */
import type { Check } from "@khonsu/core";
import { DataType, type Field } from "@khonsu/core/apache-arrow";
import type { Condition, Operand, Operator } from "../parse/definition.ts";
import { refusedInCheck } from "../parse/parse-check.ts";
import { isName } from "../text/clauses.ts";
import { isAfterCast } from "../text/postgres-spelling.ts";
import { isSymbol, tokensOf } from "../text/tokens.ts";
import { valueTypeOf } from "../values/scalar.ts";
import { sqlTypeOf } from "../values/sql-type.ts";
import { evaluate, isConstant } from "./evaluate.ts";
import type { TableEdit } from "./table-edit.ts";

type Stored = Check["condition"];
type Value = boolean | number | string | null;

const MIRRORED: Readonly<Record<Operator, Operator>> = {
  "=": "=",
  "<>": "<>",
  "<": ">",
  "<=": ">=",
  ">": "<",
  ">=": "<=",
};

/** @throws SqlError `KHONSU_SQL_UNSUPPORTED`, which names an expression that a rule cannot have */
export async function conditionOf(edit: TableEdit, condition: Condition): Promise<Stored> {
  switch (condition.kind) {
    case "not": {
      const { part } = condition;
      if (part.kind === "null") return [fieldOf(edit, part.left).name, "is not null"];
      return { not: await conditionOf(edit, part) };
    }
    case "and":
    case "or": {
      const parts: Stored[] = [];
      for (const part of condition.parts) parts.push(await conditionOf(edit, part));
      return condition.kind === "and" ? { and: parts } : { or: parts };
    }
    case "null":
      return [fieldOf(edit, condition.left).name, "is null"];
    case "in": {
      const field = fieldOf(edit, condition.left);
      const values: Value[] = [];
      for (const item of condition.list) values.push(await constantOf(edit, item, field));
      return [field.name, "in", values];
    }
    case "compare": {
      const { left, operator, right } = condition;
      for (const { constant } of [left, right]) if (constant !== undefined) refuseColumnsIn(edit, constant);
      if (left.column === undefined && right.column !== undefined) {
        return conditionOf(edit, { kind: "compare", left: right, operator: MIRRORED[operator], right: left });
      }
      const field = fieldOf(edit, left);
      if (right.column !== undefined) return [field.name, operator, { column: fieldOf(edit, right).name }];
      const value = await constantOf(edit, right, field);
      // Both are unknown for every row.
      return value === null ? [field.name, "in", [null]] : [field.name, operator, value];
    }
  }
}

/** Dumps cast a column to the type of the comparison. That is accepted where it changes no value. */
function fieldOf(edit: TableEdit, operand: Operand): Field {
  if (operand.column === undefined) throw refusedInCheck(operand.constant);
  const { field } = edit.column(operand.column);
  const type = valueTypeOf(field.type);
  const harmless = DataType.isInt(type)
    ? /^(bigint|numeric|double precision)$/i
    : DataType.isFloat(type) || DataType.isDecimal(type)
      ? /^(numeric|double precision)$/i
      : /^(text|varchar|character varying|bpchar)$/i;
  const isComparable = isNumber(type) || sqlTypeOf(field) === "VARCHAR";
  const other = operand.casts.find((cast) => !isComparable || !harmless.test(cast));
  if (other !== undefined) throw refusedInCheck(`${operand.column}::${other}`);
  return field;
}

/** A constant that the column cannot hold is passed on as it is, and is not rounded. */
async function constantOf(edit: TableEdit, { column, constant }: Operand, field: Field): Promise<Value> {
  if (constant === undefined) throw refusedInCheck(`IN (${column})`);
  refuseColumnsIn(edit, constant);
  if (!(await isConstant(edit.context, constant))) throw refusedInCheck(constant);
  const type = sqlTypeOf(field) ?? "VARCHAR";
  const cast = `TRY_CAST((${constant}) AS ${type})`;
  const spelled = type === "BLOB" ? `'\\x' || hex(${cast})` : `${cast}::VARCHAR`;
  const query = `CASE WHEN ${cast} = (${constant}) THEN ${spelled} ELSE (${constant})::VARCHAR END`;
  const text = (await evaluate(edit.context, query)) as string | null;
  if (type === "BOOLEAN" && (text === "true" || text === "false")) return text === "true";
  const isShort = text !== null && /^-?\d+(\.\d+)?$/.test(text) && text.length <= 15;
  return isShort && isNumber(valueTypeOf(field.type)) ? Number(text) : text;
}

function refuseColumnsIn(edit: TableEdit, expression: string): void {
  const tokens = tokensOf(expression);
  // A column may have the name of a function or a type.
  const isOther = (i: number) =>
    isSymbol(tokens[i + 1], "(") || tokens[i + 1]?.kind === "string" || isAfterCast(tokens, i);
  if (tokens.some((token, i) => isName(token) && !isOther(i) && edit.findColumn(token.text) !== undefined))
    throw refusedInCheck(expression);
}

function isNumber(type: DataType): boolean {
  return DataType.isInt(type) || DataType.isFloat(type) || DataType.isDecimal(type);
}
