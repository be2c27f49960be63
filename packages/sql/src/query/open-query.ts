/** Reads what a query needs from one snapshot, and starts it. */
import type { CommitTimestamp } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { ColumnNotLoaded } from "../engine/column-not-loaded.ts";
import { aborted } from "../engine/engine.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import type { TableCache } from "../tables/table-cache.ts";
import type { SqlCall, Work } from "../transaction/work.ts";
import { runDirect } from "./direct/run-direct.ts";
import type { Running } from "./engine-host.ts";
import { currentShape, type Inputs, openInputs, valueOfRows } from "./inputs.ts";
import { fetchByKey } from "./key-access.ts";
import { type Plan, planStatement, withAllColumns } from "./plan.ts";
import type { PlannedTable } from "./planned-table.ts";
import { expectPartition, partitionsOf } from "./pruning.ts";
import { type QueryResult, resultOf, runQuery } from "./run-query.ts";
import { type StoredUnits, storedUnits } from "./time-units.ts";

export interface SnapshotResult extends QueryResult {
  /** The snapshot that the rows come from; undefined within a transaction of the caller. */
  readonly readAt: CommitTimestamp | undefined;
}

export interface QueryCall extends SqlCall {
  /** See the session's option. */
  readonly keepsTimeUnits?: boolean | undefined;
}

export interface OpenQuery {
  readonly plan: Plan;
  /** Undefined if the statement is a change. It has not run then. */
  readonly result: SnapshotResult | undefined;
}

/**
 * @param planned the plan, for which the snapshot can be read
 * @param rowFor the parameters of a plan
 */
export async function openQuery(
  running: Pick<Running, "engine" | "cache">,
  work: Work,
  call: QueryCall,
  planned: (snapshot: Snapshot) => Promise<Plan>,
  rowFor: (plan: Plan) => RecordBatch | undefined,
): Promise<OpenQuery> {
  try {
    return await attempt(running, work, call, planned, rowFor, (plan) => plan);
  } catch (error) {
    if (!(error instanceof ColumnNotLoaded)) throw error;
    return attempt(running, work, call, planned, rowFor, withAllColumns);
  }
}

async function attempt(
  { engine, cache }: Pick<Running, "engine" | "cache">,
  work: Work,
  call: QueryCall,
  planned: (snapshot: Snapshot) => Promise<Plan>,
  rowFor: (plan: Plan) => RecordBatch | undefined,
  widen: (plan: Plan) => Plan,
): Promise<OpenQuery> {
  const { signal } = call;
  if (signal?.aborted) throw aborted(signal);
  let plan!: Plan;
  let inputs: Inputs | DirectResult | undefined;
  let readAt: CommitTimestamp | undefined;
  let row: RecordBatch | undefined;
  let units: StoredUnits | undefined;
  try {
    await work.read(call, async (snapshot) => {
      inputs?.release();
      inputs = undefined;
      if (call.transaction === undefined && call.tx === undefined)
        snapshot.tx.onCommit((timestamp) => {
          readAt = timestamp;
        });
      plan = widen(await planned(snapshot));
      while (plan.kind === "query") {
        row = rowFor(plan);
        units = call.keepsTimeUnits ? storedUnits(plan) : undefined;
        inputs = await openQueryInputs(cache, snapshot, units?.plan ?? plan, row);
        if (inputs !== undefined) return;
        // A table has other columns than when the statement was planned.
        plan = widen(await planStatement(engine, snapshot, plan.text, signal));
      }
    });
    if (inputs === undefined) return { plan, result: undefined };
  } catch (error) {
    inputs?.release();
    throw error;
  }
  const result =
    "direct" in inputs ? resultOf(inputs.direct) : await runQuery(engine, plan.text, inputs, row, signal);
  return { plan, result: Object.assign(units?.convert(result) ?? result, { readAt }) };
}

/** The result of a query that has run without the engine. */
interface DirectResult extends Pick<Inputs, "release"> {
  readonly direct: RecordBatch;
}

/** As `openInputs`, with only the rows that the key or an index finds, if the query allows that. */
async function openQueryInputs(
  cache: TableCache,
  snapshot: Snapshot,
  plan: Plan,
  parameters: RecordBatch | undefined,
): Promise<Inputs | DirectResult | undefined> {
  expectPartition(snapshot, plan, () => parameters);
  const within = (table: PlannedTable) => partitionsOf(plan, table, parameters);
  if (plan.conditions.length === 0)
    return openInputs(cache, snapshot, plan.tables, { isQuery: true, within });
  const shape = await currentShape(snapshot, plan.tables[0]!);
  if (shape === undefined) return undefined;
  const found = await fetchByKey(snapshot, plan, shape, parameters);
  const direct = found && (await runDirect(plan, shape, found, parameters));
  if (direct !== undefined) return { direct, release: () => {} };
  return openInputs(cache, snapshot, plan.tables, {
    isQuery: true,
    within,
    given: found && valueOfRows(found),
  });
}
