/** Statements in one call, for programs. */

import type { LiveOptions, TransactionContext } from "@khonsu/core";
import { Field, Int64, makeData, type RecordBatch, Schema, Table } from "@khonsu/core/apache-arrow";
import { memoize, uncheckedBatch } from "@khonsu/core/internal";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { cellsOfRow } from "@khonsu/core/tables";
import { SqlDatabase } from "./database.ts";
import { DirectResult } from "./direct/direct-result.ts";
import { firstChange, type WatchedStore } from "./first-change.ts";
import type { Parameters } from "./parameters.ts";
import type { SnapshotResult } from "./query/open-query.ts";
import type { SqlSession } from "./session.ts";
import { SqlError } from "./sql-error.ts";
import type { SqlStatement } from "./statement.ts";
import type { SqlStore } from "./store.ts";
import { drizzleReaderOf, kyselyReaderOf } from "./values/driver-value.ts";
import { plainReaderOf, rowReader } from "./values/plain-value.ts";

export interface SqlOptions {
  readonly signal?: AbortSignal | undefined;
}

export interface StatementOptions extends SqlOptions {
  /** A transaction of the store, such as the argument of `transact`, in which the statement runs. */
  readonly tx?: TransactionContext | undefined;
}

export interface RowOptions extends StatementOptions {
  /** With "array", a row is an array of its values in the order of the statement. Default: "object". */
  readonly rowMode?: "object" | "array" | undefined;
  /** Gives times, intervals and JSON the form that a query builder expects. Default: "plain". */
  readonly values?: "plain" | "kysely" | "drizzle" | undefined;
}

export interface RowsResult<R> {
  /** Empty for a change without RETURNING. */
  readonly rows: R[];
  /** The number of changed rows. Undefined for a query. */
  readonly changed: number | undefined;
}

const STATEMENT_OPTIONS = ["tx", "signal"];
const ROW_OPTIONS = [...STATEMENT_OPTIONS, "rowMode", "values"];

/** One for each store, so that tables are loaded into the engine once. */
const sessions = new WeakMap<SqlStore, SqlSession>();

function sessionOf(store: SqlStore): SqlSession {
  if (!sessions.has(store)) sessions.set(store, new SqlDatabase(store).openSession());
  return sessions.get(store)!;
}

type ReaderOfSchema = (schema: Schema) => ReturnType<typeof rowReader>;

const ROW_READERS = new Map(
  Object.entries({ plain: plainReaderOf, kysely: kyselyReaderOf, drizzle: drizzleReaderOf }).map(
    ([values, readerOf]) => {
      const cached = (isArray: boolean): ReaderOfSchema =>
        memoize((schema: Schema) => rowReader(schema.fields, isArray, readerOf));
      return [
        values,
        new Map([
          ["object", cached(false)],
          ["array", cached(true)],
        ]),
      ];
    },
  ),
);

/** Checks the options before the statement runs, so that a wrong one changes nothing. */
function readerFor(caller: string, options: RowOptions): ReaderOfSchema {
  refuseUnknownOptions(caller, options, ROW_OPTIONS);
  const { values = "plain", rowMode = "object" } = options;
  const reader = ROW_READERS.get(values)?.get(rowMode);
  if (reader !== undefined) return reader;
  throw new SqlError(
    "KHONSU_SQL_INVALID",
    `${caller} takes "object" or "array" as rowMode, and "plain", "kysely" or "drizzle" as values`,
  );
}

function plainRows(result: SnapshotResult, readerOf: ReaderOfSchema): object[] | Promise<object[]> {
  const read = readerOf(result.schema);
  return result instanceof DirectResult ? result.rows.map((cells) => read(cells)) : readBatches(result, read);
}

async function readBatches(result: SnapshotResult, read: ReturnType<ReaderOfSchema>): Promise<object[]> {
  const all: object[] = [];
  for await (const batch of result)
    for (let row = 0; row < batch.numRows; row++) all.push(read(cellsOfRow(result.schema, batch, row)));
  return all;
}

/**
 * Runs a statement in its own transaction. A change that conflicts with another runs again.
 *
 * @param parameters the values for `?`, or by name for `$name`
 * @returns the rows of a query; for a change, one row whose `count` is the number of changed rows
 * @throws SqlError; errors of the store
 * @example
 * ```ts
 * const late = await sql(db, "select id, delay from flights where gate = ? and delay > 60", ["B7"]);
 * ```
 */
export async function sql(
  store: SqlStore,
  text: string,
  parameters?: Parameters,
  options: StatementOptions = {},
): Promise<Table> {
  refuseUnknownOptions("sql", options, STATEMENT_OPTIONS);
  const { rows, changed } = await sessionOf(store).execute(text, parameters, options);
  return rows === undefined ? countTable(changed) : tableOf(rows);
}

/**
 * Like `sql`, but it returns plain objects, which costs less for a few rows. Dates and timestamps are
 * `Date`s, decimals are exact strings, and 64-bit integers are bigints, as in the rows of `tx.table`.
 *
 * @typeParam R the type of a row, which is not checked
 * @throws as `sql`
 * @example
 * ```ts
 * const [flight] = await sqlRows(db, "select id, departs from flights where id = ?", [7]);
 * ```
 */
export function sqlRows<R extends object = Record<string, unknown>>(
  store: SqlStore,
  text: string,
  parameters?: Parameters,
  options?: RowOptions & { readonly rowMode?: "object" | undefined },
): Promise<R[]>;
/** Returns each row as an array, which keeps the order of the columns whatever their names are. */
export function sqlRows<R extends readonly unknown[] = unknown[]>(
  store: SqlStore,
  text: string,
  parameters: Parameters | undefined,
  options: RowOptions & { readonly rowMode: "array" },
): Promise<R[]>;
/** Returns objects or arrays, for a `rowMode` that is known only at run time. */
export function sqlRows(
  store: SqlStore,
  text: string,
  parameters: Parameters | undefined,
  options: RowOptions,
): Promise<(Record<string, unknown> | unknown[])[]>;
export async function sqlRows(
  store: SqlStore,
  text: string,
  parameters?: Parameters,
  options: RowOptions = {},
): Promise<object[]> {
  const readerOf = readerFor("sqlRows", options);
  const { rows, changed } = await sessionOf(store).execute(text, parameters, options);
  if (rows !== undefined) return plainRows(rows, readerOf);
  const count = BigInt(changed);
  return [options.rowMode === "array" ? [count] : { count }];
}

/**
 * Like `sqlRows`, but it returns the number of changed rows apart from the rows. A driver needs that, as it
 * cannot tell a change from a query with a column `count`.
 *
 * @typeParam R the type of a row, which is not checked
 * @throws as `sql`
 */
export async function sqlResult<R = Record<string, unknown>>(
  store: SqlStore,
  text: string,
  parameters?: Parameters,
  options: RowOptions = {},
): Promise<RowsResult<R>> {
  const readerOf = readerFor("sqlResult", options);
  let isChange = false;
  const beforeChange = async (): Promise<void> => {
    isChange = true;
  };
  const result = await sessionOf(store).execute(text, parameters, { ...options, beforeChange });
  if (result.rows === undefined) return { rows: [], changed: result.changed };
  const rows = (await plainRows(result.rows, readerOf)) as R[];
  return { rows, changed: isChange ? rows.length : undefined };
}

/**
 * Runs a query now, and again each time that a table that it reads has changed. It is a live query of
 * the store, and takes its options. An abort of the signal ends the iteration without an error.
 *
 * @throws as `sql`
 */
export async function* live(
  store: SqlStore & WatchedStore,
  text: string,
  parameters?: Parameters,
  options: SqlOptions & LiveOptions = {},
): AsyncGenerator<Table, void, undefined> {
  refuseUnknownOptions("live", options, ["signal", "interval", "onConnectionChange"]);
  const { signal, interval, onConnectionChange } = options;
  const statement = await sessionOf(store).prepare(text, { signal });
  if (statement.kind === "change")
    throw new SqlError("KHONSU_SQL_INVALID", "A live query cannot be a change");
  const row = statement.parameterRow(parameters);
  if (store.live === undefined) return yield* liveByWatches(store, statement, row, signal);
  const run = async (tx: TransactionContext) =>
    tableOf(await statement.run(row, { snapshot: { tx, written: new Set() }, signal }));
  try {
    yield* store.live(run, { signal, interval, onConnectionChange });
  } catch (error) {
    if (!signal?.aborted) throw error;
  }
}

/** For a custom store that has `watch` but no `live`. */
async function* liveByWatches(
  store: WatchedStore,
  statement: SqlStatement,
  row: RecordBatch | undefined,
  signal: AbortSignal | undefined,
): AsyncGenerator<Table, void, undefined> {
  while (!signal?.aborted) {
    const result = await statement.run(row, { signal });
    const selections = statement.tables.map(({ ref }) => ref);
    yield await tableOf(result);
    if (selections.length === 0) return;
    await firstChange(store, selections, result.readAt, signal);
  }
}

async function tableOf(result: AsyncIterable<RecordBatch> & { readonly schema: Schema }): Promise<Table> {
  const batches: RecordBatch[] = [];
  for await (const batch of result) batches.push(batch);
  return new Table(result.schema, batches);
}

function countTable(count: number): Table {
  const schema = new Schema([new Field("count", new Int64(), false)]);
  const children = [makeData({ type: new Int64(), data: BigInt64Array.of(BigInt(count)) })];
  return new Table(uncheckedBatch(schema, children, 1));
}
