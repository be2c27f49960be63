/** A prepared statement. It can run many times, also in other transactions than the one that prepared it. */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { sameSchema } from "@khonsu/core/values";
import { type Changed, runChange } from "./change/run-change.ts";
import { keyFor } from "./definition/find-table.ts";
import { runDefinition } from "./definition/run-definition.ts";
import { aborted } from "./engine/engine.ts";
import { type Parameters, parameterRow } from "./parameters.ts";
import type { EngineHost } from "./query/engine-host.ts";
import { openQuery, type SnapshotResult } from "./query/open-query.ts";
import { type Plan, planStatement } from "./query/plan.ts";
import { resultOf } from "./query/run-query.ts";
import { storedUnits } from "./query/time-units.ts";
import { SqlError } from "./sql-error.ts";
import { inOrder } from "./transaction/statement-order.ts";
import type { SqlCall, Work } from "./transaction/work.ts";

export class SqlStatement {
  readonly #host: EngineHost;
  readonly #work: Work;
  #plan: Plan;

  /** @internal */
  constructor(host: EngineHost, work: Work, plan: Plan) {
    this.#host = host;
    this.#work = work;
    this.#plan = plan;
    this.schema = this.#plannedSchema();
    this.parameters = plan.parameters;
  }

  /** The columns of the result. A change has none, unless it has RETURNING. */
  readonly schema: Schema;
  /** One field for each parameter, in order. */
  readonly parameters: Schema;

  get kind(): "query" | "change" {
    return this.#plan.kind === "query" ? "query" : "change";
  }

  /** Whether `run` gives rows: the statement is a query, or a change with RETURNING. */
  get hasRows(): boolean {
    return this.kind === "query" || this.#plan.target?.returning !== undefined;
  }

  /** What the statement reads. */
  get tables(): Plan["tables"] {
    return this.#plan.tables;
  }

  /** @internal */
  parameterRow(values: Parameters | undefined): RecordBatch | undefined {
    return parameterRow(this.#plan, values);
  }

  /**
   * Runs a query. Its rows come from one snapshot, which is taken before this resolves.
   *
   * @throws SqlError; errors of the store
   */
  async query(parameters: RecordBatch | undefined, call: SqlCall = {}): Promise<AsyncIterable<RecordBatch>> {
    const result = await this.run(parameters, call);
    // The columns of PIVOT are not known before it runs.
    if (this.schema.fields.length === 0 || sameSchema(result.schema, this.schema)) return result;
    await result.close();
    const message = sameSchema(this.#plannedSchema(), this.schema)
      ? "The types of the result depend on the values of parameters: write their types, as in ?::DOUBLE"
      : "The columns of a table have changed since the statement was prepared: prepare it again";
    throw new SqlError("KHONSU_SQL_INVALID", message);
  }

  #plannedSchema(): Schema {
    return (this.#work.keepsTimeUnits ? storedUnits(this.#plan)?.schema : undefined) ?? this.#plan.schema;
  }

  /** As `query`, and the result has its own schema, which depends on the types of the parameters. */
  run(parameters: RecordBatch | undefined, call: SqlCall = {}): Promise<SnapshotResult> {
    return inOrder(call, (own) => this.#run(parameters, own), this.kind === "query");
  }

  async #run(parameters: RecordBatch | undefined, call: SqlCall): Promise<SnapshotResult> {
    if (!this.hasRows) throw new SqlError("KHONSU_SQL_INVALID", "The statement is a change and has no rows");
    if (this.kind === "change")
      return { ...resultOf((await this.#change(parameters, call)).rows!), readAt: undefined };
    const running = await this.#host.get();
    const { plan, result } = await openQuery(
      running,
      this.#work,
      { ...call, keepsTimeUnits: this.#work.keepsTimeUnits },
      async () => this.#plan,
      () => parameters,
    );
    this.#plan = plan;
    return result!;
  }

  /**
   * Runs a change, once for each row of `parameters`, all in one transaction.
   *
   * @returns the number of rows that were added, changed or deleted
   * @throws SqlError; errors of the store, such as `KHONSU_WRITE_CONFLICT`
   */
  async change(parameters: RecordBatch | undefined, call: SqlCall = {}): Promise<number> {
    return (await inOrder(call, (own) => this.#change(parameters, own))).count;
  }

  async #change(parameters: RecordBatch | undefined, call: SqlCall): Promise<Changed> {
    const { engine, cache } = await this.#host.get();
    const { signal } = call;
    if (signal?.aborted) throw aborted(signal);
    return this.#work.write(call, async (snapshot) => {
      const context = { engine, cache, snapshot, signal };
      const { definition } = this.#plan;
      if (definition !== undefined) {
        const count = await runDefinition(context, this.#work, definition, parameters);
        // A reload begins like this, whether or not the table exists.
        if (definition.kind === "drop")
          for (const table of definition.tables) call.transaction?.targets.add(keyFor(table));
        return { count };
      }
      for (;;) {
        const changed = await runChange(context, this.#plan, parameters);
        if (changed !== undefined) {
          const { key } = this.#plan.target!.table.ref;
          if (key !== undefined) call.transaction?.targets.add(key);
          return changed;
        }
        this.#plan = await planStatement(engine, snapshot, this.#plan.text, signal);
      }
    });
  }

  async close(): Promise<void> {}
}
