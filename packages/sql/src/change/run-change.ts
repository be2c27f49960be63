/**
 * Runs an INSERT, UPDATE or DELETE that needs the engine. The engine only computes rows, with the queries of
 * `change-queries.ts`. Defaults, conflicts and the write are the same as on the direct route.
 */
import { isKhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { ColumnNotLoaded } from "../engine/column-not-loaded.ts";
import { currentShape } from "../query/inputs.ts";
import { type Plan, withAllColumns } from "../query/plan.ts";
import { positionsOf } from "../query/planned-table.ts";
import { SqlError } from "../sql-error.ts";
import { KEY_COLUMN } from "../tables/combine-keys.ts";
import { type ChangeQueries, queriesOf } from "./change-queries.ts";
import {
  type ChangeContext,
  type Changed,
  type ChangeInputs,
  ChangeRun,
  DependentRuns,
  planned,
  StalePlan,
} from "./change-run.ts";
import { runInsert } from "./run-insert.ts";
import { runModify } from "./run-modify.ts";

/** The columns may have changed before a write, and changed back before its failure was examined. */
const MISMATCHED_RUNS_MAX = 3;

/**
 * @returns undefined if a table has changed its columns since the statement was planned
 * @throws DependentRuns
 */
export async function runChange(
  context: ChangeContext,
  plan: Plan,
  inputs: ChangeInputs,
): Promise<Changed | undefined> {
  checkChangeable(plan, inputs.parameters);
  const queries = await cachedQueriesOf(context, plan, inputs.parameters);
  if (queries.runsDepend && (inputs.parameters?.numRows ?? 1) > 1) throw new DependentRuns();
  const attempt = async (own: Plan): Promise<Changed> => {
    const shape = planned(await currentShape(context.snapshot, plan.target!.table));
    const run = new ChangeRun(context, own, queries, shape, inputs);
    return plan.target!.kind === "insert" ? runInsert(run) : runModify(run);
  };
  for (let runs = 1; ; runs++) {
    try {
      return await attempt(queries.query.readsWholeRow ? withAllColumns(plan) : plan).catch(
        (error: unknown) => {
          if (!(error instanceof ColumnNotLoaded)) throw error;
          return attempt(withAllColumns(plan));
        },
      );
    } catch (error) {
      if (error instanceof StalePlan) return undefined;
      if (!isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH")) throw error;
      // Under read committed, the columns can also change between the statement's reads and its write.
      if ((await currentShape(context.snapshot, plan.target!.table)) === undefined) return undefined;
      if (runs === MISMATCHED_RUNS_MAX) throw error;
    }
  }
}

/** A plan whose statements usually run directly gets its queries only if one of them needs the engine. */
const knownQueries = new WeakMap<Plan, { readonly types: string; readonly queries: ChangeQueries }>();

async function cachedQueriesOf(
  { engine, signal }: ChangeContext,
  plan: Plan,
  parameters: RecordBatch | undefined,
): Promise<ChangeQueries> {
  const fields = parameters?.schema.fields ?? [];
  // Only the checks of a NUMERIC depend on the types of the values.
  const hasChecks = plan.target!.table.columns.some(({ isExact }) => isExact);
  const types = hasChecks ? fields.map(({ type }) => type).join() : "";
  const known = knownQueries.get(plan);
  if (known?.types === types) return known.queries;
  const queries = await queriesOf(engine, plan, (position) => fields[position]?.type, signal);
  knownQueries.set(plan, { types, queries });
  return queries;
}

function checkChangeable(
  { kind, target, parameters: wanted }: Plan,
  parameters: RecordBatch | undefined,
): void {
  if (target === undefined) throw unsupported(`This kind of statement is not supported (${kind})`);
  const [count, given] = [wanted.fields.length, parameters?.numCols ?? 0];
  if (count !== given)
    throw new SqlError(
      "KHONSU_SQL_INVALID",
      `The statement has ${count} parameters, and ${given} values are given`,
    );
  if (parameters?.numRows === 0) throw new SqlError("KHONSU_SQL_INVALID", "There is no row of parameters");
  const { ref, columns } = target.table;
  if (ref.key !== undefined) return;
  if (ref.isList) throw unsupported("The tables of the catalog can only be read");
  if (target.kind === "insert") throw unsupported("INSERT into several keys is not supported. Name one key.");
  if (positionsOf(columns, target.assigned).includes(0))
    throw unsupported(
      `${KEY_COLUMN} cannot be assigned. Insert the rows into the other key, and delete them here.`,
    );
}

function unsupported(message: string): SqlError {
  return new SqlError("KHONSU_SQL_UNSUPPORTED", message);
}
