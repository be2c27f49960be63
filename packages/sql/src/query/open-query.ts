/** Reads what a query needs from one snapshot, and starts it. */
import type { CommitTimestamp } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type Flow, runFlow, wait } from "@khonsu/core/tables";
import { DirectResult } from "../direct/direct-result.ts";
import { NeedsEngine } from "../direct/needs-engine.ts";
import { ColumnNotLoaded } from "../engine/column-not-loaded.ts";
import { aborted, type Engine } from "../engine/engine.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import type { SqlCall, Work } from "../transaction/work.ts";
import type { EngineHost } from "./engine-host.ts";
import { explanationResult } from "./explain.ts";
import type { Given } from "./given.ts";
import { type Inputs, openInputs } from "./inputs.ts";
import { attempt, checkLocking, type OpenPlan, openPlan, partitionsOf, readKeyed } from "./open-plan.ts";
import { type Plan, planStatement, withAllColumns } from "./plan.ts";
import { type QueryResult, runQuery } from "./run-query.ts";
import { storedUnits } from "./time-units.ts";

export interface SnapshotResult extends QueryResult {
  /** The snapshot that the rows come from; undefined within a transaction of the caller. */
  readonly readAt: CommitTimestamp | undefined;
}

export interface OpenQuery {
  readonly plan: Plan;
  /** Undefined if the statement is a change. It has not run then. */
  readonly result: SnapshotResult | undefined;
}

export interface QueryRequest {
  readonly planned: (snapshot: Snapshot) => Flow<OpenPlan>;
  readonly given: Given;
  /** See the session's option. */
  readonly keepsTimeUnits: boolean;
}

export async function openQuery(
  host: Pick<EngineHost, "get">,
  work: Work,
  call: SqlCall,
  request: QueryRequest,
): Promise<OpenQuery> {
  for (let needsAllColumns = false; ; needsAllColumns = true) {
    if (call.signal?.aborted) throw aborted(call.signal);
    const start = new QueryStart(host, call, request, needsAllColumns);
    try {
      const plan = await work.read(call, (snapshot) => runFlow(start.read(snapshot)));
      const rows = start.rows ?? (plan.kind === "query" ? await start.runInEngine(plan) : undefined);
      const units = rows && request.keepsTimeUnits ? storedUnits(plan) : undefined;
      return { plan, result: rows && Object.assign(units?.convert(rows) ?? rows, { readAt: start.readAt }) };
    } catch (error) {
      start.release();
      if (needsAllColumns || !(error instanceof ColumnNotLoaded)) throw error;
    }
  }
}

/** What a query takes from its transaction. That may run again, and ends before the engine starts. */
class QueryStart {
  /** Set if the query does not need the engine. */
  rows: QueryResult | undefined = undefined;
  readAt: CommitTimestamp | undefined = undefined;
  readonly #host: Pick<EngineHost, "get">;
  readonly #call: SqlCall;
  readonly #request: QueryRequest;
  readonly #needsAllColumns: boolean;
  #forEngine: { engine: Engine; inputs: Inputs; parameters: RecordBatch | undefined } | undefined = undefined;

  constructor(host: Pick<EngineHost, "get">, call: SqlCall, request: QueryRequest, needsAllColumns: boolean) {
    this.#host = host;
    this.#call = call;
    this.#request = request;
    this.#needsAllColumns = needsAllColumns;
  }

  *read(snapshot: Snapshot): Flow<Plan> {
    const { transaction, tx, signal } = this.#call;
    const { given, planned } = this.#request;
    this.release();
    this.rows = undefined;
    if (transaction === undefined && tx === undefined)
      snapshot.tx.onCommit((timestamp) => {
        this.readAt = timestamp;
      });
    for (let opened = yield* planned(snapshot); ;) {
      const { plan, tables } = opened;
      if (plan.kind !== "query") return plan;
      checkLocking(snapshot, plan);
      if (plan.explanation?.isAlone) {
        this.rows = explanationResult(plan.explanation.text);
        return plan;
      }
      const { direct } = plan.route;
      const runs = direct && tables && given.runs(plan);
      const rows = direct?.kind === "select" && runs ? yield* attempt(direct.run(tables!, runs)) : undefined;
      if (rows !== undefined && !(rows instanceof NeedsEngine)) {
        this.rows = new DirectResult(plan.schema, rows);
        return plan;
      }
      const parameters = given.batch(plan);
      const keyed = yield* readKeyed(opened, given, rows);
      const { engine, cache } = yield* wait(this.#host.get());
      const wide = this.#needsAllColumns ? withAllColumns(plan) : plan;
      const inputs = yield* wait(
        openInputs(
          cache,
          snapshot,
          ((this.#request.keepsTimeUnits && storedUnits(wide)?.plan) || wide).tables,
          {
            isQuery: true,
            within: (table) => partitionsOf(plan, table, given),
            given: keyed,
          },
        ),
      );
      if (inputs !== undefined) {
        this.#forEngine = { engine, inputs, parameters };
        return wide;
      }
      // A table has other columns than when the statement was planned.
      opened = yield* openPlan(
        snapshot,
        yield* wait(planStatement(engine, snapshot, plan.given, signal)),
        given,
        false,
      );
    }
  }

  async runInEngine({ text, explanation }: Plan): Promise<QueryResult> {
    const { engine, inputs, parameters } = this.#forEngine!;
    this.#forEngine = undefined;
    const result = await runQuery(engine, text, inputs, parameters, this.#call.signal);
    return explanation === undefined ? result : explanationResult(explanation.text, result);
  }

  release(): void {
    this.#forEngine?.inputs.release();
    this.#forEngine = undefined;
  }
}
