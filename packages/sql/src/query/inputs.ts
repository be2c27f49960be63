/** Loads the rows that a statement reads into the engine, under the names that the statement uses. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { PartitionFilter } from "@khonsu/core/tables";
import { standIn } from "../engine/column-not-loaded.ts";
import type { InlineRows, Patch } from "../engine/protocol.ts";
import { columnsOf, sameColumns } from "../tables/columns.ts";
import { copiedValue } from "../tables/engine-rows.ts";
import type { Lease } from "../tables/lease.ts";
import type { TableRef } from "../tables/names.ts";
import { leasePartitions } from "../tables/partition-leases.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import type { TableCache } from "../tables/table-cache.ts";
import { readShape, sameShape, type TableShape } from "../tables/table-shape.ts";
import { readValue, type TableValue } from "../tables/table-value.ts";
import { quotedName } from "../values/quote.ts";
import { type PlannedTable, pathOf, schemaFor } from "./planned-table.ts";

export interface Inputs {
  /** Creates the statement's tables in the engine. */
  readonly setup: string;
  /** A statement of the user that defines a table. It runs after `setup`. */
  readonly definition?: string | undefined;
  /** A few rows that are sent with the statement instead of being cached. `setup` creates their tables. */
  readonly rows?: readonly InlineRows[] | undefined;
  /** Changes of the cached tables that only this statement sees. */
  readonly patches?: readonly Patch[] | undefined;
  release(): void;
}

/** Undefined if the columns or constraints are no longer those of the plan. */
export async function currentShape(snapshot: Snapshot, table: PlannedTable): Promise<TableShape | undefined> {
  const shape = await readShape(snapshot, table.ref);
  return shape !== undefined && sameShape(shape, table) ? shape : undefined;
}

/** The rows of a planned table; undefined if its columns are no longer those of the plan. */
export async function currentValue(
  snapshot: Snapshot,
  table: PlannedTable,
  within?: PartitionFilter,
): Promise<TableValue | undefined> {
  const value = await readValue(snapshot, table.ref, within);
  return value !== undefined && sameColumns(columnsOf(value.schema), table.columns) ? value : undefined;
}

/** Some rows of a table, which the engine does not cache. */
export function valueOfRows(rows: RecordBatch): TableValue {
  return { schema: rows.schema, batches: [rows], identity: undefined };
}

interface InputOptions {
  readonly isQuery: boolean;
  readonly within?: (table: PlannedTable) => PartitionFilter | undefined;
  /** Rows that replace some of the tables. */
  readonly given?: ReadonlyMap<TableRef, RecordBatch> | undefined;
  readonly target?: TargetRows | undefined;
}

/** The rows that a change looks at. Its query finds them in the view `TARGET`, with their positions. */
export interface TargetRows {
  readonly table: PlannedTable;
  readonly value: TableValue;
  /** Whether the query also reads them under the name of their table. */
  readonly isNamed: boolean;
}

export const TARGET: string = quotedName("khonsu:target");
/** The last column of `TARGET`. */
export const POSITION: string = quotedName("khonsu:position");

/**
 * Loads the tables into the engine, and returns the SQL that exposes them as views.
 *
 * @returns undefined if a table has changed its columns since the statement was planned
 */
export async function openInputs(
  cache: TableCache,
  snapshot: Snapshot,
  tables: readonly PlannedTable[],
  { isQuery, within, given, target }: InputOptions,
): Promise<Inputs | undefined> {
  const leases: Lease[] = [];
  const release = () => {
    for (const lease of leases.splice(0)) lease.release();
  };
  try {
    const setup: string[] = [];
    const isGiven = ({ ref }: PlannedTable) => Number(given?.has(ref) ?? false);
    for (const table of tables.toSorted((a, b) => isGiven(a) - isGiven(b))) {
      const { columns, needed } = table;
      const rows = given?.get(table.ref);
      const value = table === target?.table ? target.value : rows && valueOfRows(rows);
      // A transaction of the engine cannot both take rows and patch the copy of another table (SQ-15).
      const lease = await (value === undefined
        ? leaseAll(cache, snapshot, table, isQuery && hasOneName(table, tables), within?.(table))
        : leases.some(({ patches }) => patches?.length)
          ? cache.lease(value, columns, needed)
          : cache.leaseOnce(value, columns, needed, `khonsu:rows:${leases.length}`));
      if (lease === undefined) {
        release();
        return undefined;
      }
      leases.push(lease);
      const isTarget = table === target?.table;
      setup.push(lease.inline?.setup ?? "");
      if (isTarget) setup.push(`CREATE VIEW ${TARGET} AS ${viewOf(table, lease, true)};`);
      if (!isTarget || target.isNamed)
        setup.push(`${schemaFor(table)}CREATE VIEW ${pathOf(table)} AS ${viewOf(table, lease)};`);
    }
    const patches = leases.flatMap((lease) => lease.patches ?? []);
    return {
      setup: setup.join("\n"),
      rows: leases.flatMap(({ inline }) => inline ?? []),
      patches,
      release,
    };
  } catch (error) {
    release();
    throw error;
  }
}

/** Each name of a key has its own lease, and their patches would change the same copy twice (SQ-15). */
function hasOneName(table: PlannedTable, tables: readonly PlannedTable[]): boolean {
  return tables.every((other) => other === table || other.ref.key !== table.ref.key);
}

async function leaseAll(
  cache: TableCache,
  snapshot: Snapshot,
  table: PlannedTable,
  isQuery: boolean,
  within: PartitionFilter | undefined,
): Promise<Lease | undefined> {
  const { ref, columns, needed } = table;
  const followed =
    ref.key === undefined
      ? undefined
      : await (leasePartitions(cache, snapshot, ref.key, table, isQuery, within) ??
          cache.follow(snapshot, ref.key, columns, needed, isQuery));
  if (followed !== undefined) return followed;
  const value = await currentValue(snapshot, table, within);
  return value && cache.lease(value, columns, needed);
}

/** All columns under their names. Reading one that the engine does not have fails the statement (SQ-1). */
function viewOf({ columns, raw }: PlannedTable, lease: Lease, hasPosition = false): string {
  // Columns of one type share a failing expression, because the engine takes 0.1 ms for each on every run.
  const aliases = new Map<string, string>();
  const named = columns.map((column, i) => {
    const copied = raw?.includes(i) ? `c${i}` : copiedValue(column, i);
    const value = lease.columns.has(i) ? copied : standIn(column.type);
    if (!aliases.has(value)) aliases.set(value, `v${i}`);
    return `${aliases.get(value)} AS ${quotedName(column.name)}`;
  });
  const values = Array.from(aliases, ([value, alias]) => `${value} AS ${alias}`);
  if (hasPosition) {
    values.push(`${lease.position} AS ${POSITION}`);
    named.push(POSITION);
  }
  return `SELECT ${named.join(", ")} FROM (SELECT ${values.join(", ")} FROM ${lease.source})`;
}
