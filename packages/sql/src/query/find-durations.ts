/**
 * Finds the columns of a result that hold stored durations. The engine has one type for durations and
 * intervals, so the query is bound again with VARIANT for the durations. A column of the result has that type
 * only if the query passes the values on, since any computation casts them.
 */
import { DataType, type Schema } from "@khonsu/core/apache-arrow";
import type { Engine } from "../engine/engine.ts";
import { type Column, definitionOf } from "../tables/columns.ts";
import { type PlannedTable, pathOf, schemaFor } from "./planned-table.ts";

/** @returns their positions in `result` */
export async function findDurations(
  engine: Engine,
  text: string,
  tables: readonly PlannedTable[],
  result: Schema,
  signal: AbortSignal | undefined,
): Promise<readonly number[]> {
  const isInterval = (position: number) => DataType.isInterval(result.fields[position]?.type);
  const isDuration = ({ type, unit }: Column) => type === "INTERVAL" && unit !== undefined;
  if (!result.fields.some((_, i) => isInterval(i)) || !tables.some(({ columns }) => columns.some(isDuration)))
    return [];
  const marked = (column: Column) =>
    definitionOf(isDuration(column) ? { ...column, type: "VARIANT" } : column);
  const setup = tables
    .map((table) => `${schemaFor(table)}CREATE TABLE ${pathOf(table)} (${table.columns.map(marked).join()});`)
    .join("\n");
  return (await engine.call("variants", { setup, text }, signal)).filter(isInterval);
}
