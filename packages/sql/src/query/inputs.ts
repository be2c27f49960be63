/** Hands the rows that a statement reads to the engine, and names them as the statement does. */
import { NOT_LOADED } from "../engine/column-not-loaded.ts";
import { type Column, columnsOf, sameColumns } from "../tables/columns.ts";
import type { Lease, TableCache } from "../tables/table-cache.ts";
import { readValue, type Snapshot, type TableValue } from "../tables/table-value.ts";
import { quotedName } from "../text/quote.ts";
import { type PlannedTable, pathOf, schemaFor } from "./plan.ts";

export interface Inputs {
  /** Makes the tables for the statement, in the engine. */
  readonly setup: string;
  release(): void;
}

/** The rows of a planned table; undefined if its columns are no longer those of the plan. */
export async function currentValue(
  snapshot: Snapshot,
  { ref, columns }: PlannedTable,
): Promise<TableValue | undefined> {
  const value = await readValue(snapshot, ref);
  if (value === undefined) return undefined;
  const current = columnsOf(value.schema);
  const isAsPlanned =
    sameColumns(current, columns) &&
    current.every(({ isNullable }, i) => isNullable === columns[i]!.isNullable);
  return isAsPlanned ? value : undefined;
}

/** @returns undefined if a table has changed its columns since the statement was planned */
export async function openInputs(
  cache: TableCache,
  snapshot: Snapshot,
  tables: readonly PlannedTable[],
): Promise<Inputs | undefined> {
  const leases: Lease[] = [];
  const release = () => {
    for (const lease of leases.splice(0)) lease.release();
  };
  try {
    const setup: string[] = [];
    for (const table of tables) {
      const value = await currentValue(snapshot, table);
      if (value === undefined) {
        release();
        return undefined;
      }
      const lease = await cache.lease(value, table.columns, table.needed);
      leases.push(lease);
      setup.push(
        `${schemaFor(table)}CREATE VIEW ${pathOf(table)} AS SELECT ${selectList(table.columns, lease)} FROM ${lease.source};`,
      );
    }
    return { setup: setup.join("\n"), release };
  } catch (error) {
    release();
    throw error;
  }
}

/** All columns under their names. Reading one that the engine does not have fails the statement (SQ-1). */
function selectList(columns: readonly Column[], lease: Lease): string {
  return columns
    .map(({ name, type }, i) => {
      const value = lease.columns.has(i) ? `c${i}` : `error('${NOT_LOADED}')::${type}`;
      return `${value} AS ${quotedName(name)}`;
    })
    .join(", ");
}
