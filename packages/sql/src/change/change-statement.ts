/** Runs a change in its transaction: directly if the planner allows it, or in the engine. */
import { type Flow, wait } from "@khonsu/core/tables";
import { DirectResult } from "../direct/direct-result.ts";
import { NeedsEngine } from "../direct/needs-engine.ts";
import type { EngineHost } from "../query/engine-host.ts";
import { attempt, checkLocking, readKeyed } from "../query/open-plan.ts";
import type { SnapshotResult } from "../query/open-query.ts";
import type { Plan } from "../query/plan.ts";
import type { RunRequest } from "../query/plan-cache.ts";
import { resultOf } from "../query/run-query.ts";
import type { ChangeSnapshot } from "../transaction/guarded-writes.ts";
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
  first: RunRequest,
): Flow<ChangeResult> {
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
      const rows =
        plan.target!.returning === undefined ? undefined : new DirectResult(plan.schema, done.returned);
      return { plan, count: done.count, rows };
    }
    const parameters = given.batch(plan);
    const keyed = yield* readKeyed(opened, given, done);
    const { engine, cache } = yield* wait(host.get());
    const changed = yield* wait(
      runChange({ engine, cache, snapshot, signal }, plan, { given, parameters, keyed }),
    );
    if (changed !== undefined)
      return {
        plan,
        count: changed.count,
        rows: changed.rows && { ...resultOf(changed.rows), readAt: undefined },
      };
  }
}
