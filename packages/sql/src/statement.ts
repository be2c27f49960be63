/** A prepared statement. It can run many times, also in other transactions than the one that prepared it. */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { sameSchema } from "@khonsu/core/values";
import type { ChangeResult } from "./change/change-statement.ts";
import { type Parameters, parameterRow } from "./parameters.ts";
import { GivenBatch } from "./query/given.ts";
import type { SnapshotResult } from "./query/open-query.ts";
import type { Plan } from "./query/plan.ts";
import type { RunRequest } from "./query/plan-cache.ts";
import { storedUnits } from "./query/time-units.ts";
import type { StatementRunner } from "./runner.ts";
import { SqlError } from "./sql-error.ts";
import { inOrder } from "./transaction/statement-order.ts";
import type { SqlCall } from "./transaction/work.ts";

export class SqlStatement {
  readonly #runner: StatementRunner;
  #plan: Plan;

  /** @internal */
  constructor(runner: StatementRunner, plan: Plan) {
    this.#runner = runner;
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
    return this.kind === "query" || this.#plan.target?.returns === true;
  }

  /** What the statement reads. @internal */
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
    return (
      (this.#runner.work.keepsTimeUnits ? storedUnits(this.#plan)?.schema : undefined) ?? this.#plan.schema
    );
  }

  /** As `query`, and the result has its own schema, which depends on the types of the parameters. */
  run(parameters: RecordBatch | undefined, call: SqlCall = {}): Promise<SnapshotResult> {
    return inOrder(call, (own) => this.#run(parameters, own), this.kind === "query");
  }

  async #run(parameters: RecordBatch | undefined, call: SqlCall): Promise<SnapshotResult> {
    if (!this.hasRows) throw new SqlError("KHONSU_SQL_INVALID", "The statement is a change and has no rows");
    if (this.kind === "change") return (await this.#change(parameters, call)).rows!;
    const { plan, result } = await this.#runner.query(this.#request(parameters, call), call);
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

  async #change(parameters: RecordBatch | undefined, call: SqlCall): Promise<ChangeResult> {
    const changed = await this.#runner.change(this.#request(parameters, call), call);
    this.#plan = changed.plan;
    return changed;
  }

  #request(parameters: RecordBatch | undefined, { signal }: SqlCall): RunRequest {
    const known = this.#plan;
    return { text: known.given, known, isPrepared: true, given: new GivenBatch(parameters, signal), signal };
  }

  async close(): Promise<void> {}
}
