/** Finds the table and the columns that a definition names. */
import { SqlError } from "../sql-error.ts";
import { tableKeys } from "../tables/listing.ts";
import { refOf } from "../tables/names.ts";
import { similarKey, similarRef } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readShape, type TableShape } from "../tables/table-shape.ts";
import { unsupported } from "../text/check-statement.ts";
import { isSameName } from "../text/clauses.ts";

export interface FoundTable extends TableShape {
  readonly key: string;
}

export function keyFor(parts: readonly string[]): string {
  const { key } = refOf(parts);
  if (key === undefined)
    throw unsupported("A definition of several keys or of the catalog", "Name one table.");
  return key;
}

/** @throws SqlError `KHONSU_TABLE_ABSENT`, unless `mayBeAbsent` */
export async function findTable(
  snapshot: Snapshot,
  parts: readonly string[],
  mayBeAbsent: boolean,
): Promise<FoundTable | undefined> {
  const named = keyFor(parts);
  if (mayBeAbsent) return findNamedTable(snapshot, named);
  const exact = await readShape(snapshot, { key: named });
  const key = exact === undefined ? (await similarRef(snapshot, { key: named })).key! : named;
  return { key, ...(exact ?? (await readShape(snapshot, { key }))!) };
}

/** The table with this key, maybe in another case, or with or without the schema `public` (SQ-19). */
export async function findNamedTable(snapshot: Snapshot, named: string): Promise<FoundTable | undefined> {
  const exact = await readShape(snapshot, { key: named });
  const key = exact === undefined ? await similarKey(snapshot, named, await tableKeys(snapshot)) : named;
  return key === undefined ? undefined : { key, ...(exact ?? (await readShape(snapshot, { key }))!) };
}

/** The name that a column has in the store. */
export function columnNamed({ columns, schemaOfRows, key }: FoundTable, name: string): string {
  const field = schemaOfRows.fields[columns.findIndex((column) => isSameName(column.name, name))];
  if (field !== undefined) return field.name;
  throw noColumn(key, name);
}

export function noColumn(key: string, name: string): SqlError {
  return invalid(`The table ${JSON.stringify(key)} has no column ${JSON.stringify(name)}`);
}

export function invalid(message: string): SqlError {
  return new SqlError("KHONSU_SQL_INVALID", message);
}

export function present(key: string): SqlError {
  return new SqlError("KHONSU_TABLE_PRESENT", `There is a table ${JSON.stringify(key)} already`);
}
