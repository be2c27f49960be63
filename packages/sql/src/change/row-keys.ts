/**
 * Whether a change can be written row by row. That costs what the rows are, in memory, on disk and in the log
 * of a cluster, where the whole table would be written otherwise.
 */
import { isKhonsuError, optional, type RowType, rowType } from "@khonsu/core";
import type { Schema } from "apache-arrow";
import type { Engine } from "../engine/engine.ts";
import type { PlannedTable } from "../query/plan.ts";
import { runQuery } from "../query/run-query.ts";
import type { TableCache } from "../tables/table-cache.ts";
import type { TableValue } from "../tables/table-value.ts";

/** The column that tells rows apart, unless a transaction names another one. */
export const KEY_COLUMN = "id";

/** Below this many rows the whole table costs less than the question. */
const ROWS_MIN = 1000;

/**
 * The rows of a table by the key column; undefined if that may be null, or if a column is not flat. Such
 * tables have no single rows that could be deleted.
 */
export function rowTypeOf({ fields }: Schema): RowType<Record<string, unknown>, string> | undefined {
  const key = fields.find(({ name }) => name === KEY_COLUMN);
  if (key === undefined || key.nullable) return undefined;
  const columns = fields.map(({ name, type, nullable }) => [name, nullable ? optional(type) : type] as const);
  try {
    return rowType(Object.fromEntries(columns), { key: KEY_COLUMN });
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

/** Whether the key column has a value in each row, and none twice. */
export async function hasRowKeys(
  engine: Engine,
  cache: TableCache,
  table: PlannedTable,
  value: TableValue,
): Promise<boolean> {
  const column = value.schema.fields.findIndex(({ name }) => name === KEY_COLUMN);
  const rows = value.batches.reduce((sum, { numRows }) => sum + numRows, 0);
  if (column < 0 || rows < ROWS_MIN || table.columns[column]!.isText) return false;
  const lease = await cache.lease(value, table.columns, [column]);
  const query = `SELECT count(DISTINCT c${column}) = ${rows} FROM ${lease.source}`;
  const result = await runQuery(engine, query, { setup: "", release: lease.release }, undefined, undefined);
  for await (const batch of result) return batch.getChildAt(0)!.get(0) === true;
  return false;
}
