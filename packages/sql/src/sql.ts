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
import type { SqlSession } from "./session.ts";
import { SqlError } from "./sql-error.ts";
import type { SqlStatement } from "./statement.ts";
import type { SqlStore } from "./store.ts";
import { objectReader } from "./values/plain-value.ts";

export interface SqlOptions {
  readonly signal?: AbortSignal | undefined;
}

export interface StatementOptions extends SqlOptions {
  /** A transaction of the store, such as the argument of `transact`, in which the statement runs. */
  readonly tx?: TransactionContext | undefined;
}

/** One for each store, so that tables are loaded into the engine once. */
const STATEMENT_OPTIONS = ["tx", "signal"];

const sessions = new WeakMap<SqlStore, SqlSession>();

function sessionOf(store: SqlStore): SqlSession {
  if (!sessions.has(store)) sessions.set(store, new SqlDatabase(store).openSession());
  return sessions.get(store)!;
}

const rowReaderOf = memoize((schema: Schema) => objectReader(schema.fields));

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
export async function sqlRows<R extends object = Record<string, unknown>>(
  store: SqlStore,
  text: string,
  parameters?: Parameters,
  options: StatementOptions = {},
): Promise<R[]> {
  refuseUnknownOptions("sqlRows", options, STATEMENT_OPTIONS);
  const { rows, changed } = await sessionOf(store).execute(text, parameters, options);
  if (rows === undefined) return [{ count: BigInt(changed) } as R];
  const read = rowReaderOf(rows.schema);
  if (rows instanceof DirectResult) return rows.rows.map((cells) => read(cells) as R);
  const all: R[] = [];
  for await (const batch of rows)
    for (let row = 0; row < batch.numRows; row++) all.push(read(cellsOfRow(rows.schema, batch, row)) as R);
  return all;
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
