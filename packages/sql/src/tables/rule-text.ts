/** Writes the rules of a table as SQL, for the catalog and for `khonsu describe`. */
import type { Check, ColumnDefault, Reference, RuleValue } from "@khonsu/core";
import type { Field, Schema } from "@khonsu/core/apache-arrow";
import { SQL_DEFAULT } from "@khonsu/core/tables";
import { quotedName, quotedText } from "../values/quote.ts";
import { nameOf } from "./names.ts";

/** Schema metadata with the name that a statement has given to the primary key. */
export const KEY_NAME = "khonsu:key_name";

export function keyNameOf(table: string, schema: Schema): string {
  return schema.metadata.get(KEY_NAME) ?? `${nameOf(table).name}_pkey`;
}

/** A sequence that no statement has named has the name that PostgreSQL would give it. */
export function sequenceNameOf(table: string, column: string, name?: string): string {
  return name ?? `${nameOf(table).name}_${column}_seq`;
}

/** @returns undefined if the column has no default */
export function defaultText(
  table: string,
  field: Field,
  all: readonly ColumnDefault[] = [],
): string | undefined {
  const own = all.find(({ column }) => column === field.name);
  const constant = field.metadata.get(SQL_DEFAULT);
  switch (own?.kind) {
    case undefined:
      return constant === undefined ? undefined : quotedText(constant);
    case "constant":
      return valueText(own.value);
    case "now":
      return "now()";
    case "uuid":
      return own.version === 4 ? "gen_random_uuid()" : "uuidv7()";
    case "sequence":
      return `nextval(${quotedText(nameText(sequenceNameOf(table, field.name, own.name)))})`;
  }
}

export function referenceText({ on, table, to, onDelete, setNull, onUpdate, deferred }: Reference): string {
  const clauses = [
    `(${on.map(nameText).join(", ")}) REFERENCES ${tableText(table)} (${to.map(nameText).join(", ")})`,
    onDelete !== "restrict" && `ON DELETE ${onDelete.toUpperCase()}`,
    setNull && `(${setNull.map(nameText).join(", ")})`,
    onUpdate !== "restrict" && `ON UPDATE ${onUpdate.toUpperCase()}`,
    deferred && "DEFERRABLE INITIALLY DEFERRED",
  ];
  return clauses.filter(Boolean).join(" ");
}

export function conditionText(condition: Check["condition"]): string {
  if ("not" in condition) return `NOT (${conditionText(condition.not)})`;
  if ("and" in condition) return condition.and.map(partText).join(" AND ") || "true";
  if ("or" in condition) return condition.or.map(partText).join(" OR ") || "false";
  const [column, operator, operand] = condition;
  const left = `${nameText(column)} ${operator.toUpperCase()}`;
  if (operand === undefined) return left;
  if (typeof operand !== "object") return `${left} ${valueText(operand)}`;
  return "column" in operand
    ? `${left} ${nameText(operand.column)}`
    : `${left} (${operand.map(valueText).join(", ")})`;
}

function partText(part: Check["condition"]): string {
  return "and" in part || "or" in part ? `(${conditionText(part)})` : conditionText(part);
}

function valueText(value: RuleValue): string {
  if (value === null) return "NULL";
  if (typeof value === "object") return quotedText(JSON.stringify(value));
  return typeof value === "string" ? quotedText(value) : String(value);
}

export function tableText(key: string): string {
  const { schema, name } = nameOf(key);
  return (schema === "main" ? [name] : [schema, name]).map(nameText).join(".");
}

function nameText(name: string): string {
  return /^[a-z_][a-z0-9_]*$/.test(name) ? name : quotedName(name);
}
