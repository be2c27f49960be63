/** Finds the table and the columns that a definition names. */
import type { MaybePromise } from "@khonsu/core";
import { batchTableOf } from "@khonsu/core/tables";
import { similarRef } from "../query/similar-ref.ts";
import { SqlError } from "../sql-error.ts";
import { refOf } from "../tables/names.ts";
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
  const key = keyFor(parts);
  const exact = await readShape(snapshot, { key });
  if (exact !== undefined) return { key, ...exact };
  try {
    const ref = await similarRef(snapshot, { key });
    return { key: ref.key!, ...(await readShape(snapshot, ref))! };
  } catch (error) {
    if (mayBeAbsent && error instanceof SqlError && error.code === "KHONSU_TABLE_ABSENT") return undefined;
    throw error;
  }
}

export function hasColumn({ columns }: TableShape, name: string): boolean {
  return columns.some((column) => isSameName(column.name, name));
}

/** The name that a column has in the store. */
export function columnNamed({ columns, schemaOfRows, key }: FoundTable, name: string): string {
  const field = schemaOfRows.fields[columns.findIndex((column) => isSameName(column.name, name))];
  if (field !== undefined) return field.name;
  throw new SqlError(
    "KHONSU_SQL_INVALID",
    `The table ${JSON.stringify(key)} has no column ${JSON.stringify(name)}`,
  );
}

/** Makes a duplicate in a new key or unique index fail the statement, unless the commit is part of that. */
export function verify({ tx, isImplicit }: Snapshot, key: string): MaybePromise<unknown> {
  if (isImplicit) return undefined;
  const table = batchTableOf(tx, key);
  return table === undefined ? tx.has(key) : table.verify();
}

export function present(key: string): SqlError {
  return new SqlError("KHONSU_TABLE_PRESENT", `There is a table ${JSON.stringify(key)} already`);
}
