/** Runs statements and returns their results in pieces, one for each request. */

import duckdb, { type LogicalType, type PreparedStatement, type Result } from "@duckdb/node-bindings";
import { concatBatches } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { memoize, uncheckedBatch } from "@khonsu/core/internal";
import { batchBytes, batchFrom, schemaBytes } from "../arrow-stream.ts";
import type { Piece, Requests, Responses } from "../protocol.ts";
import { append } from "./append-rows.ts";
import { bindParameters } from "./bind-parameters.ts";
import { ConnectionPool, type PooledConnection } from "./connection-pool.ts";
import { EngineFault } from "./fault.ts";
import type { Instance } from "./instance.ts";
import { Patcher } from "./patcher.ts";
import { QueryCache } from "./query-cache.ts";
import { readVector } from "./read-vector.ts";
import { arrowFieldOf, distinctNames } from "./result-type.ts";

/** A piece of a result has at least this many rows, or bytes, unless it is the last one. */
const PIECE_ROWS = 65_536;
const PIECE_BYTES = 2 ** 22;

interface Running {
  readonly pooled: PooledConnection;
  readonly prepared: PreparedStatement;
  /** Whether the connection's setup is committed. */
  readonly isCached: boolean;
  readonly isInTransaction: boolean;
  /** The result for one row of parameters. */
  result: Result;
  /** Runs the statement with the next row of parameters, if there is one. */
  readonly again: () => Promise<Result | undefined>;
  readonly schema: Schema;
  readonly types: readonly LogicalType[];
}

export class Results {
  readonly #pool: ConnectionPool;
  readonly #cache = new QueryCache((pooled) => void this.#pool.remove(pooled).catch(() => {}));
  readonly #running = new Map<number, Running>();
  readonly #patcherOf: (pooled: PooledConnection) => Patcher;
  #count = 0;

  /** @param catalog the database of the cached tables */
  constructor(instance: Instance, catalog: string) {
    this.#pool = new ConnectionPool(instance);
    this.#patcherOf = memoize(({ connection }: PooledConnection) => new Patcher(connection, catalog));
  }

  async run(request: Requests["run"], signal: AbortSignal): Promise<Responses["run"]> {
    const { setup, text, definition, parameters, rows = [], patches = [] } = request;
    const ready = definition === undefined ? this.#cache.take(setup, text) : undefined;
    // A transaction can write only one database, so the setup has to be committed before the patches.
    const isCached =
      ready !== undefined ||
      (definition === undefined && (this.#cache.isRepeated(setup, text) || patches.length > 0));
    const pooled = ready?.pooled ?? (await this.#pool.take(setup));
    const { connection } = pooled;
    let isInTransaction = ready === undefined;
    try {
      const running = await interruptible(pooled, signal, async (): Promise<Running> => {
        if (isCached && isInTransaction) await this.#pool.commit(pooled);
        isInTransaction = !isCached;
        if (definition !== undefined)
          await duckdb.execute_prepared(await duckdb.prepare(connection, definition));
        const prepared = ready?.text === text ? ready.prepared : await duckdb.prepare(connection, text);
        const isQuery = duckdb.prepared_statement_type(prepared) === duckdb.StatementType.SELECT;
        if (isCached && (!isQuery || rows.length > 0 || patches.length > 0)) {
          await duckdb.execute_prepared(pooled.begin);
          isInTransaction = true;
        }
        for (const each of rows) append(connection, pooled.catalog, each.table, batchFrom(each.rows));
        for (const patch of patches) await this.#patcherOf(pooled).patch(patch);
        return { pooled, prepared, isCached, isInTransaction, ...(await start(prepared, parameters)) };
      });
      const piece = await interruptible(pooled, signal, () => pieceOf(running));
      if (piece.isLast) {
        await this.#finish(running, setup, text);
        return { ...piece, result: undefined };
      }
      const result = ++this.#count;
      this.#running.set(result, running);
      return { ...piece, result };
    } catch (error) {
      await this.#leave({ pooled, isCached, isInTransaction });
      throw error;
    }
  }

  async next(result: number, signal: AbortSignal): Promise<Piece> {
    const running = this.#running.get(result);
    if (running === undefined) throw new EngineFault({ type: "Fault", message: "The result has ended" });
    return interruptible(running.pooled, signal, () => pieceOf(running));
  }

  async end(result: number): Promise<undefined> {
    const running = this.#running.get(result);
    if (running === undefined) return;
    this.#running.delete(result);
    await this.#leave(running);
  }

  /** Called after the last row. */
  async #finish({ isCached, isInTransaction, pooled, prepared }: Running, setup: string, text: string) {
    if (!isCached) return void this.#pool.release(pooled);
    if (isInTransaction) await duckdb.execute_prepared(pooled.rollback);
    this.#cache.put({ setup, text, pooled, prepared });
  }

  async #leave({
    isCached,
    isInTransaction,
    pooled,
  }: Pick<Running, "isCached" | "isInTransaction" | "pooled">) {
    if (!isCached) return this.#pool.release(pooled);
    // An interrupted BEGIN or COMMIT may have left no transaction.
    if (isInTransaction) await duckdb.query(pooled.connection, "ROLLBACK").catch(() => {});
    await this.#pool.remove(pooled).catch(() => {});
  }
}

/** Runs the statement with the first row of parameters. */
async function start(
  prepared: PreparedStatement,
  parameters: Uint8Array | undefined,
): Promise<Pick<Running, "again" | "result" | "schema" | "types">> {
  const again = runner(prepared, parameters);
  const result = await again();
  if (result === undefined)
    throw new EngineFault({ type: "Invalid Input", message: "There is no row of parameters" });
  const count = duckdb.column_count(result);
  const types = Array.from({ length: count }, (_, i) => duckdb.column_logical_type(result, i));
  const names = distinctNames(types.map((_, i) => duckdb.column_name(result, i)));
  const fields = types.map((type, i) => arrowFieldOf(names[i]!, type));
  return { result, again, schema: new Schema(fields), types };
}

/** @returns a function that runs the statement, once for each row of parameters */
function runner(
  prepared: PreparedStatement,
  parameters: Uint8Array | undefined,
): () => Promise<Result | undefined> {
  const rows = parameters === undefined ? undefined : batchFrom(parameters);
  let row = 0;
  return async () => {
    if (row >= (rows?.numRows ?? 1)) return undefined;
    if (rows !== undefined) bindParameters(prepared, rows, row);
    row++;
    return duckdb.execute_prepared_streaming(prepared);
  };
}

async function pieceOf(running: Running): Promise<Piece> {
  const { schema, types } = running;
  const batches: RecordBatch[] = [];
  let rows = 0;
  let bytes = 0;
  let isLast = false;
  while (!isLast && rows < PIECE_ROWS && bytes < PIECE_BYTES) {
    const chunk = await duckdb.fetch_chunk(running.result);
    const length = chunk === null ? 0 : duckdb.data_chunk_get_size(chunk);
    if (chunk === null || length === 0) {
      const next = await running.again();
      if (next === undefined) isLast = true;
      else running.result = next;
      continue;
    }
    const children = types.map((type, i) =>
      readVector(duckdb.data_chunk_get_vector(chunk, i), type, schema.fields[i]!.type, length),
    );
    const batch = uncheckedBatch(schema, children, length);
    batches.push(batch);
    rows += length;
    bytes += batch.data.byteLength;
  }
  return { rows: batches.length === 0 ? schemaBytes(schema) : batchBytes(concatBatches(batches)), isLast };
}

/** Runs the work of a connection, and interrupts it when the signal is aborted. */
async function interruptible<T>(
  { connection }: PooledConnection,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const interrupt = () => duckdb.interrupt(connection);
  signal.addEventListener("abort", interrupt);
  try {
    if (signal.aborted) throw new EngineFault({ type: "INTERRUPT", message: "Interrupted" });
    return await work();
  } finally {
    signal.removeEventListener("abort", interrupt);
  }
}
