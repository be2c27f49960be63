/** What the reader of files has to know about the table that gets their rows. */
import type { Field, Schema } from "@khonsu/core/apache-arrow";
import { holdsText } from "@khonsu/core/internal";
import { SQL_DEFAULT, SQL_HIDDEN } from "@khonsu/core/tables";
import { sameNames, type TargetTable } from "@khonsu/files/internal";
import type { StoredTable } from "../../tables/stored-columns.ts";

/** The key column of an upsert in the stores that commands open. */
export const DEFAULT_KEY = "id";

export interface Target {
  /** The table, if the write keeps its columns. */
  readonly kept: StoredTable | undefined;
  /** The columns that identify the rows, if the command names them. A stored definition takes precedence. */
  readonly key?: readonly string[] | undefined;
  /** Further spellings of columns. The first one of a name counts. */
  readonly names?: readonly string[] | undefined;
  /** The types that the user has given. */
  readonly schema?: Schema | undefined;
}

export function targetTable({ kept, key: given = [], names: others = [], schema }: Target): TargetTable {
  const stored = kept?.schema.fields ?? [];
  const names = stored.map(({ name }) => name);
  for (const name of [...given, ...others]) if (sameNames(names, name).length === 0) names.push(name);
  const hidden = stored.find(({ metadata }) => metadata.has(SQL_HIDDEN));
  const key = (kept?.definition?.key ?? given).filter((name) => name !== hidden?.name);
  const fields = (kept?.schema ?? schema)?.fields ?? [];
  const isText = (name: string): boolean => fields.some((field) => field.name === name && holdsText(field));
  const defaulted = kept === undefined ? [] : defaultedColumns(kept);
  return {
    names,
    keepsBlankRow(columns, quoted) {
      if (key.length === 0 && hidden === undefined) return true;
      // An export quotes the empty text, which is a valid key. Other programs may quote every cell.
      if (quoted.length > 0) return quoted.every(isText) && key.every((name) => quoted.includes(name));
      // A table that SQL has declared without a key may have a row of nulls.
      const staysNull = ({ name, nullable }: Field): boolean =>
        nullable && (columns.includes(name) || !defaulted.includes(name));
      return key.length === 0 && stored.every((field) => field === hidden || staysNull(field));
    },
  };
}

/** The columns with a default, apart from the key that SQL adds to a table without one. */
export function defaultedColumns({ schema, definition }: StoredTable): string[] {
  const ofRules = definition?.rules?.defaults.map(({ column }) => column) ?? [];
  return schema.fields
    .filter(({ name, metadata }) => ofRules.includes(name) || metadata.has(SQL_DEFAULT))
    .flatMap(({ name, metadata }) => (metadata.has(SQL_HIDDEN) ? [] : name));
}
