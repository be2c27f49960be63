/** Runs a change in its transaction: directly if the planner allows it, or with rows from the engine. */
import { concatBatches } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type Flow, runFlow, wait } from "@khonsu/core/tables";
import { DirectResult } from "../direct/direct-result.ts";
import { NeedsEngine } from "../direct/needs-engine.ts";
import type { EngineHost } from "../query/engine-host.ts";
import { GivenBatch } from "../query/given.ts";
import { attempt, checkLocking, readKeyed } from "../query/open-plan.ts";
import type { SnapshotResult } from "../query/open-query.ts";
import type { Plan } from "../query/plan.ts";
import type { RunRequest } from "../query/plan-cache.ts";
import { batchOfResult, resultOf } from "../query/run-query.ts";
import { type ChangeSnapshot, inNested } from "../transaction/guarded-writes.ts";
import { DependentRuns } from "./change-run.ts";
import { runChange } from "./run-change.ts";
import { writeDirect } from "./write-direct.ts";

export interface ChangeResult {
  readonly plan: Plan;
  readonly count: number;
  /** Those of RETURNING. */
  readonly rows: SnapshotResult | undefined;
}

export function* changeRows(
  host: EngineHost,
  snapshot: ChangeSnapshot,
  request: RunRequest,
): Flow<ChangeResult> {
  try {
    return yield* changeAtOnce(host, snapshot, request);
  } catch (error) {
    if (!(error instanceof DependentRuns)) throw error;
    return yield* wait(inNested(snapshot, (inner) => changeInTurn(host, inner, request)));
  }
}

/** Computes all runs of the statement on the same rows, and writes them together. @throws DependentRuns */
function* changeAtOnce(host: EngineHost, snapshot: ChangeSnapshot, first: RunRequest): Flow<ChangeResult> {
  const { given, signal } = first;
  for (let request = first; ; request = { ...first, known: undefined }) {
    const opened = yield* host.plans.open(snapshot, request);
    const { plan, tables } = opened;
    const { direct } = plan.route;
    checkLocking(snapshot, plan);
    const runs = direct && tables && given.runs(plan);
    const done =
      runs && direct.kind !== "select"
        ? yield* attempt(writeDirect(snapshot, opened, direct, runs))
        : undefined;
    if (done !== undefined && !(done instanceof NeedsEngine)) {
      const rows = plan.target!.returns ? new DirectResult(plan.schema, done.returned) : undefined;
      return { plan, count: done.count, rows };
    }
    const parameters = given.batch(plan);
    const keyed = yield* readKeyed(opened, given, done);
    const { engine, cache } = yield* wait(host.get());
    const changed = yield* wait(
      runChange({ engine, cache, snapshot, signal }, plan, { given, parameters, keyed }),
    );
    if (changed !== undefined)
      return { plan, count: changed.count, rows: changed.rows && returned(changed.rows) };
  }
}

/**
 * Runs a statement for many rows of parameters, of which a later one must see what an earlier one has done.
 * It writes them in groups. A group doubles while its runs turn out to be independent, and otherwise halves,
 * so the work that is thrown away stays in proportion to the rest.
 */
async function changeInTurn(
  host: EngineHost,
  snapshot: ChangeSnapshot,
  request: RunRequest,
): Promise<ChangeResult> {
  let plan = request.known!;
  const parameters = request.given.batch(plan)!;
  const batches: RecordBatch[] = [];
  let count = 0;
  for (let [from, size] = [0, 1]; from < parameters.numRows;) {
    const group = parameters.slice(from, from + size);
    const given = new GivenBatch(group, request.signal);
    try {
      const changed = await runFlow(changeAtOnce(host, snapshot, { ...request, known: plan, given }));
      if (changed.rows !== undefined) batches.push(await batchOfResult(changed.rows));
      [plan, count, from, size] = [changed.plan, count + changed.count, from + size, 2 * size];
    } catch (error) {
      if (!(error instanceof DependentRuns)) throw error;
      size = Math.ceil(group.numRows / 2);
    }
  }
  return { plan, count, rows: batches.length === 0 ? undefined : returned(concatBatches(batches)) };
}

function returned(rows: RecordBatch): SnapshotResult {
  return { ...resultOf(rows), readAt: undefined };
}
