/** Reads what a query needs from one snapshot, and begins to run it. */
import type { CommitTimestamp } from "@khonsu/core";
import type { RecordBatch } from "apache-arrow";
import { ColumnNotLoaded } from "../engine/column-not-loaded.ts";
import type { Running } from "../engine/engine-host.ts";
import type { Snapshot } from "../tables/table-value.ts";
import type { SqlCall, Work } from "../work.ts";
import { type Inputs, openQueryInputs } from "./inputs.ts";
import { type Plan, planStatement, withAllColumns } from "./plan.ts";
import { type QueryResult, runQuery } from "./run-query.ts";

export interface SnapshotResult extends QueryResult {
  /** The snapshot that the rows come from; undefined within a transaction of the caller. */
  readonly readAt: CommitTimestamp | undefined;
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
  call: SqlCall,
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
  call: SqlCall,
  planned: (snapshot: Snapshot) => Promise<Plan>,
  rowFor: (plan: Plan) => RecordBatch | undefined,
  widen: (plan: Plan) => Plan,
): Promise<OpenQuery> {
  const { signal } = call;
  let plan!: Plan;
  let inputs: Inputs | undefined;
  let readAt: CommitTimestamp | undefined;
  let row: RecordBatch | undefined;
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
        inputs = await openQueryInputs(cache, snapshot, plan, row);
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
  const result = await runQuery(engine, plan.text, inputs, row, signal);
  return { plan, result: Object.assign(result, { readAt }) };
}
