/**
 * How tables are named. The part of a key up to its last slash is the schema, the rest is the table:
 * `eu/flights` is `eu.flights`. A key without a slash is a table of the schema `main`. Written as one name,
 * `"eu/flights"` is the whole key. A name that ends with `*` selects all keys with that prefix.
 */
import { SqlError } from "../sql-error.ts";

export const MAIN = "main";

export interface TableName {
  readonly schema: string;
  readonly name: string;
}

/** What a name in a statement refers to. */
export type TableRef =
  | { readonly key: string; readonly prefix?: undefined; readonly isList?: undefined }
  | {
      readonly prefix: string;
      readonly key?: undefined;
      /** Not the rows of the keys, but one row for each key. */
      readonly isList?: true;
      /** With `isList`: a view of `information_schema` instead. */
      readonly view?: string;
    };

/** The table that lists all tables. SHOW TABLES reads it. */
export const LIST = "khonsu_tables";

/** The engine has its own `information_schema`, so statements get this name, which has the same length. */
export const INFORMATION = "khonsu_information";

/** @param parts the names that the statement joins with dots */
export function refOf(parts: readonly string[]): TableRef {
  if (parts.length > 2) {
    const [last, ...others] = [parts.at(-1)!, ...parts.slice(0, -1)];
    const better = `"${others.join("/")}"."${last}"`;
    throw new SqlError(
      "KHONSU_TABLE_ABSENT",
      `A table has a schema and a name: write ${better} for the key ${parts.join("/")}`,
    );
  }
  if (parts.length === 1 && parts[0] === LIST) return { prefix: "", isList: true };
  if (parts.length === 2 && parts[0] === INFORMATION)
    return { prefix: "", isList: true, view: parts[1]!.toLowerCase() };
  const path = parts[0] === MAIN && parts.length === 2 ? parts[1]! : parts.join("/");
  return path.endsWith("*") ? { prefix: path.slice(0, -1) } : { key: path };
}

export function nameOf(key: string): TableName {
  const slash = key.lastIndexOf("/");
  const schema = key.slice(0, Math.max(slash, 0));
  const name = key.slice(slash + 1);
  return schema === "" || name === "" || schema === MAIN ? { schema: MAIN, name: key } : { schema, name };
}

export function nameIn(parts: readonly string[]): TableName {
  return parts.length === 1 ? { schema: MAIN, name: parts[0]! } : { schema: parts[0]!, name: parts[1]! };
}

/** Names in SQL are case-insensitive. */
export function isSame(a: TableName, b: TableName): boolean {
  return a.schema.toLowerCase() === b.schema.toLowerCase() && a.name.toLowerCase() === b.name.toLowerCase();
}

/** `public/t` for `t`, and the reverse. A name that is no table's may mean this key (SQ-19). */
export function counterpartOf(key: string): string | undefined {
  return key.includes("/") ? /^public\/([^/]+)$/i.exec(key)?.[1] : `public/${key}`;
}

export function keyOf({
  schema = MAIN,
  name,
}: {
  readonly schema?: string | undefined;
  readonly name: string;
}): string {
  return schema === MAIN || schema === "" ? name : `${schema}/${name}`;
}
