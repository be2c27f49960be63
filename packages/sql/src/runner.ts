/** Plans and runs a session's statements. The caller has waited for earlier ones of the transaction. */
import { runFlow } from "@khonsu/core/tables";
import { type ChangeResult, changeRows } from "./change/change-statement.ts";
import { runDefinition } from "./definition/run-definition.ts";
import { aborted } from "./engine/engine.ts";
import type { EngineHost } from "./query/engine-host.ts";
import type { Given } from "./query/given.ts";
import { type OpenQuery, openQuery } from "./query/open-query.ts";
import type { Plan } from "./query/plan.ts";
import type { RunRequest } from "./query/plan-cache.ts";
import type { SqlCall, Work } from "./transaction/work.ts";

export class StatementRunner {
  readonly host: EngineHost;
  readonly work: Work;

  constructor(host: EngineHost, work: Work) {
    this.host = host;
    this.work = work;
  }

  async plan(text: string, call: SqlCall): Promise<Plan> {
    const { plans } = this.host;
    const request = {
      text,
      known: plans.find(text),
      isPrepared: false,
      given: undefined,
      signal: call.signal,
    };
    // No transaction should be open while the engine starts.
    if (request.known === undefined) await this.host.get();
    return (await this.work.read(call, (snapshot) => runFlow(plans.open(snapshot, request)))).plan;
  }

  /** Only plans a statement that turns out to be no query. */
  query(request: RunRequest, call: SqlCall): Promise<OpenQuery> {
    const { host, work } = this;
    return openQuery(host, work, call, {
      planned: (snapshot) => host.plans.open(snapshot, request),
      given: request.given,
      keepsTimeUnits: work.keepsTimeUnits,
    });
  }

  /** @param request must have a plan that is no query's. Call it in an async function. */
  change(request: RunRequest, call: SqlCall): Promise<ChangeResult> {
    if (call.signal?.aborted) throw aborted(call.signal);
    if (request.known!.definition !== undefined) return this.#define(request.known!, request.given, call);
    return this.work.write(call, (snapshot) => runFlow(changeRows(this.host, snapshot, request)));
  }

  async #define(plan: Plan, given: Given, call: SqlCall): Promise<ChangeResult> {
    const [definition, parameters] = [plan.definition!, given.batch(plan)];
    const { engine, cache } = await this.host.get();
    return this.work.write(call, async (snapshot) => {
      const count = await runDefinition(
        { engine, cache, snapshot, signal: call.signal },
        this.work,
        definition,
        parameters,
      );
      return { plan, count, rows: undefined };
    });
  }
}
