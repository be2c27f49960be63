/** What the steps of a change that the engine computes have in common: its queries, and their inputs. */
import type { MaybePromise } from "@khonsu/core";
import { makeData, type RecordBatch, Timestamp, TimeUnit } from "@khonsu/core/apache-arrow";
import { type BatchTable, offeredInternalsOf } from "@khonsu/core/tables";
import { batchFromColumns, batchFromTyped } from "../batches/fitted.ts";
import { aborted, type Engine } from "../engine/engine.ts";
import type { Given } from "../query/given.ts";
import { currentValue, type Inputs, openInputs, valueOfRows } from "../query/inputs.ts";
import { partitionsOf } from "../query/open-plan.ts";
import type { Plan } from "../query/plan.ts";
import type { PlannedTable } from "../query/planned-table.ts";
import { batchOfResult, runQuery } from "../query/run-query.ts";
import type { Column } from "../tables/columns.ts";
import type { TableRef } from "../tables/names.ts";
import { selectPartitions } from "../tables/partitions.ts";
import type { TableCache } from "../tables/table-cache.ts";
import type { TableShape } from "../tables/table-shape.ts";
import type { TableValue } from "../tables/table-value.ts";
import type { ChangeSnapshot } from "../transaction/guarded-writes.ts";
import { AssignedValues } from "./assigned-values.ts";
import type { ChangeQueries, GivenColumn } from "./change-queries.ts";
import { GeneratedValues } from "./generated-values.ts";
import { NOW, type Query } from "./query-writer.ts";

export interface ChangeContext {
  readonly engine: Engine;
  readonly cache: TableCache;
  readonly snapshot: ChangeSnapshot;
  readonly signal: AbortSignal | undefined;
}

/** What a change runs on. */
export interface ChangeInputs {
  readonly given: Given;
  /** The statement runs once for each row. */
  readonly parameters: RecordBatch | undefined;
  /** The rows that keys and indexes have found, for the tables of which it needs no others. */
  readonly keyed: ReadonlyMap<TableRef, RecordBatch> | undefined;
}

export interface Changed {
  readonly count: number;
  /** The result of RETURNING. */
  readonly rows: RecordBatch | undefined;
}

/** A table has changed its columns since the statement was planned. */
export class StalePlan extends Error {}

/** A run of the statement depends on an earlier one, which has to be written first. Nothing has been. */
export class DependentRuns extends Error {}

export function planned<T>(value: T | undefined): T {
  if (value === undefined) throw new StalePlan();
  return value;
}

const ZONED = new Timestamp(TimeUnit.MICROSECOND, "UTC");

export class ChangeRun {
  readonly context: ChangeContext;
  readonly plan: Plan;
  readonly queries: ChangeQueries;
  /** The target, with the definition that the transaction sees. */
  readonly table: PlannedTable;
  readonly #inputs: ChangeInputs;
  readonly #now = Date.now();

  constructor(
    context: ChangeContext,
    plan: Plan,
    queries: ChangeQueries,
    shape: TableShape,
    inputs: ChangeInputs,
  ) {
    this.context = context;
    this.plan = plan;
    this.queries = queries;
    this.table = { ...plan.target!.table, ...shape };
    this.#inputs = inputs;
  }

  get hasSeveralRuns(): boolean {
    return (this.#inputs.parameters?.numRows ?? 1) > 1;
  }

  /** Undefined for a prefix of keys, and in a store without single rows. */
  get batchTable(): BatchTable | undefined {
    const { key } = this.table.ref;
    return key === undefined ? undefined : offeredInternalsOf(this.context.snapshot.tx).batchTable?.(key);
  }

  /** The rows of the target that keys and indexes have found. Undefined if the change needs all. */
  get keyedRows(): RecordBatch | undefined {
    return this.#inputs.keyed?.get(this.table.ref);
  }

  /** All rows of the target, or of the partitions that the statement needs. */
  async readTarget(): Promise<TableValue> {
    const { cache, snapshot } = this.context;
    const { table } = this.plan.target!;
    const { key } = table.ref;
    const within = partitionsOf(this.plan, table, this.#inputs.given);
    // This brings the engine's copies up to date, so that they need not be loaded again.
    const follow = async (each: string) => (await cache.follow(snapshot, each, table.columns, []))?.release();
    if (key !== undefined)
      await Promise.all((selectPartitions(snapshot, key, within)?.keys ?? [key]).map(follow));
    return planned(await currentValue(snapshot, table, within));
  }

  /** The result of the statement's own query, for all runs. @param value the rows of an UPDATE or a DELETE */
  async compute(value?: TableValue): Promise<RecordBatch> {
    const { plan } = this;
    const { cache, snapshot } = this.context;
    const { given, keyed, parameters } = this.#inputs;
    const { table, isReadAgain } = plan.target!;
    const tables = plan.tables.filter((each) => each !== table || value !== undefined || isReadAgain);
    const inputs = await openInputs(cache, snapshot, tables, {
      isQuery: false,
      within: (each) => partitionsOf(plan, each, given),
      given: keyed,
      target: value && { table, value, isNamed: isReadAgain },
    });
    return this.#result(this.queries.query, planned(inputs), parameters);
  }

  /** The result of a query on rows that stand in for the target. @param columns those of the rows */
  async computeOn(query: Query, rows: RecordBatch, columns: readonly Column[]): Promise<RecordBatch> {
    const { cache, snapshot } = this.context;
    // A table of the engine needs a column.
    const table = { ...this.table, columns, needed: query.needed.length === 0 ? [0] : query.needed };
    const source =
      query === this.queries.returning
        ? { given: new Map([[table.ref, rows]]) }
        : { target: { table, value: valueOfRows(rows), isNamed: false } };
    const inputs = await openInputs(cache, snapshot, [table], { isQuery: false, ...source });
    return this.#result(query, inputs!, this.#inputs.parameters?.slice(0, 1));
  }

  /** The values in a result from a position on, with the defaults that the statement asks for. */
  valuesIn(result: RecordBatch, start: number, columns: readonly GivenColumn[]): AssignedValues {
    return new AssignedValues(this.table, columns, result, start, this.#now);
  }

  newSequenceValues(): GeneratedValues {
    return new GeneratedValues(this.batchTable, this.table);
  }

  /**
   * The result of RETURNING; undefined if the statement has none. It can fail, so it comes before the write.
   *
   * @param affected gives the rows as they will be stored, or as they were before a DELETE
   */
  async returning(affected: () => MaybePromise<RecordBatch>): Promise<RecordBatch | undefined> {
    const { returning } = this.queries;
    if (returning === undefined) return undefined;
    const rows = await this.computeOn(returning, await affected(), this.table.columns);
    if (!this.plan.isSchemaKnown) return rows;
    // The engine names an expression after its text in the query.
    const fields = this.plan.schema.fields.map((field, i) => {
      const actual = rows.schema.fields[i]!;
      return actual.type === field.type ? field : actual.clone({ name: field.name });
    });
    return batchFromColumns(fields, rows.data.children, rows.numRows);
  }

  /** @throws SqlError `KHONSU_ABORTED` */
  checkSignal(): void {
    const { signal } = this.context;
    if (signal?.aborted) throw aborted(signal);
  }

  async #result(
    { text, parameters }: Query,
    inputs: Inputs,
    given: RecordBatch | undefined,
  ): Promise<RecordBatch> {
    const { engine, signal } = this.context;
    const now = () => {
      const data = new BigInt64Array(given?.numRows ?? 1).fill(BigInt(this.#now) * 1000n);
      return makeData({ type: ZONED, data });
    };
    const columns = parameters.map((position) =>
      position === NOW ? now() : given!.data.children[position]!,
    );
    const values = columns.length === 0 ? undefined : batchFromTyped(columns);
    return batchOfResult(await runQuery(engine, text, inputs, values, signal));
  }
}
