/** The columns of a table as statements name them. */
import type { Schema } from "apache-arrow";
import { quotedName } from "../text/quote.ts";
import { sqlTypeOf } from "../values/sql-type.ts";

export interface Column {
  readonly name: string;
  readonly type: string;
  readonly isNullable: boolean;
  /** The engine has no type for the values, so it gets them as text. */
  readonly isText: boolean;
}

/** SQL does not tell upper from lower case, so the second of two such names gets a number. */
export function columnsOf(schema: Schema): readonly Column[] {
  const taken = new Set<string>();
  return schema.fields.map((field) => {
    // The engine has no empty names, and a text ends for it at the character 0.
    const own = field.name.replaceAll("\0", "\ufffd") || "_";
    let name = own;
    for (let i = 1; taken.has(name.toLowerCase()); i++) name = `${own}_${i}`;
    taken.add(name.toLowerCase());
    const type = sqlTypeOf(field);
    return { name, type: type ?? "VARCHAR", isNullable: field.nullable, isText: type === undefined };
  });
}

/** Whether statements see the same names and types. The Arrow encodings may differ. */
export function sameColumns(a: readonly Column[], b: readonly Column[]): boolean {
  return (
    a.length === b.length &&
    a.every(
      ({ name, type, isText }, i) => name === b[i]!.name && type === b[i]!.type && isText === b[i]!.isText,
    )
  );
}

export function definitionOf({
  name,
  type,
  isNullable,
}: Pick<Column, "name" | "type" | "isNullable">): string {
  return `${quotedName(name)} ${type}${isNullable ? "" : " NOT NULL"}`;
}
