/** Describes the route of a statement, for EXPLAIN. */
import { Field, Schema, Utf8 } from "@khonsu/core/apache-arrow";
import { cellOfText } from "@khonsu/core/tables";
import { DirectResult } from "../direct/direct-result.ts";
import type { Lookup } from "../planner/lookups.ts";
import type { PlannedTable } from "./planned-table.ts";
import type { Route } from "./route.ts";
import type { QueryResult } from "./run-query.ts";

/** That of the engine's EXPLAIN. */
export const EXPLAIN_SCHEMA: Schema = new Schema(
  ["explain_key", "explain_value"].map((name) => new Field(name, new Utf8(), true)),
);

export function describeRoute(
  { direct, obstacle, keyed, partitions }: Route,
  tables: readonly PlannedTable[],
): string {
  const readers =
    direct === undefined ? (keyed?.readers ?? []) : direct.kind === "insert" ? [] : direct.readers;
  const narrowed = readers.filter(({ table }) => direct !== undefined || keyed!.tables.includes(table));
  const lines = narrowed.map(
    ({ table, lookups }) =>
      `${table.name}: ${lookups.map(({ lookup }) => describeLookup(lookup)).join(", and ")}`,
  );
  for (const table of tables) {
    if (narrowed.some((reader) => reader.table === table)) continue;
    const some = partitions.has(table.ref)
      ? "only the partitions that its conditions name"
      : "the whole table";
    if (direct?.kind === "select") lines.push(`${table.name}: the number of its rows`);
    else
      lines.push(
        `${table.name}: ${direct === undefined && table.isRead ? some : "only the rows that collide with new ones"}`,
      );
  }
  const way =
    direct === undefined ? `Runs in DuckDB, because it has ${obstacle}.` : "Runs directly, without DuckDB.";
  return [way, ...lines.map((line) => `Reads of ${line}.`)].join("\n");
}

function describeLookup({ index, equal, lower, upper, isUnique, order }: Lookup): string {
  const name = `${index.name === "" ? "the primary key" : `the index ${index.name}`} (${index.on.join(", ")})`;
  if (isUnique) return `single rows by ${name}`;
  const range = equal.length + lower.length + upper.length > 0 ? `a range of ${name}` : name;
  return order === undefined ? range : `the ${order.isReverse ? "last" : "first"} rows in ${range}`;
}

/** @param engines the engine's own plan, which comes first */
export function explanationResult(text: string, engines?: QueryResult): QueryResult {
  const schema = engines?.schema ?? EXPLAIN_SCHEMA;
  const own = new DirectResult(schema, [["khonsu", cellOfText(text.toWellFormed())!]]);
  if (engines === undefined) return own;
  return {
    schema,
    close: () => engines.close(),
    async *[Symbol.asyncIterator]() {
      yield* engines;
      yield* own;
    },
  };
}
