/** Runs statements and hands out their results piece by piece, as fast as they are asked for. */
import duckdb, { type LogicalType, type PreparedStatement, type Result } from "@duckdb/node-bindings";
import { concatBatches } from "@khonsu/core";
import { makeData, RecordBatch, Schema, Struct } from "apache-arrow";
import { batchBytes, batchFrom, schemaBytes } from "../arrow-stream.ts";
import { type Answers, INLINE_TABLE, type Piece, type Requests } from "../protocol.ts";
import { bindParameters } from "./bind-parameters.ts";
import { EngineFault } from "./fault.ts";
import type { Instance } from "./instance.ts";
import { KeptQueries } from "./kept-queries.ts";
import { readVector } from "./read-vector.ts";
import { arrowFieldOf, distinctNames } from "./result-type.ts";
import { append } from "./tables.ts";
import { type Workplace, Workplaces } from "./workplaces.ts";

/** A piece of a result has at least so many rows, or bytes, unless it is the last one. */
const PIECE_ROWS = 65_536;
const PIECE_BYTES = 2 ** 22;

interface Running {
  readonly place: Workplace;
  readonly prepared: PreparedStatement;
  /** Whether the setup of the workplace is committed. */
  readonly isKept: boolean;
  readonly isInTransaction: boolean;
  /** The result for one row of parameters. */
  result: Result;
  /** Runs the statement with the next row of parameters, if there is one. */
  readonly again: () => Promise<Result | undefined>;
  readonly schema: Schema;
  readonly types: readonly LogicalType[];
}

export class Results {
  readonly #places: Workplaces;
  readonly #kept = new KeptQueries((place) => void this.#places.remove(place).catch(() => {}));
  readonly #running = new Map<number, Running>();
  #count = 0;

  constructor(instance: Instance) {
    this.#places = new Workplaces(instance);
  }

  async run(request: Requests["run"], signal: AbortSignal): Promise<Answers["run"]> {
    const { setup, text, definition, parameters, rows, fill } = request;
    const ready = definition === undefined ? this.#kept.take(setup, text) : undefined;
    const isKept = ready !== undefined || (definition === undefined && this.#kept.isAgain(setup, text));
    const place = ready?.place ?? (await this.#places.take(setup));
    const { connection } = place;
    let isInTransaction = ready === undefined;
    try {
      const running = await interruptible(place, signal, async (): Promise<Running> => {
        if (isKept && isInTransaction) await this.#places.commit(place);
        isInTransaction = !isKept;
        if (definition !== undefined)
          await duckdb.execute_prepared(await duckdb.prepare(connection, definition));
        const prepared = ready?.text === text ? ready.prepared : await duckdb.prepare(connection, text);
        const isQuery = duckdb.prepared_statement_type(prepared) === duckdb.StatementType.SELECT;
        if (isKept && (!isQuery || rows !== undefined || fill !== undefined)) {
          await duckdb.query(connection, "BEGIN");
          isInTransaction = true;
        }
        if (rows !== undefined) append(connection, place.catalog, INLINE_TABLE, batchFrom(rows));
        if (fill !== undefined) await duckdb.query(connection, fill);
        return { place, prepared, isKept, isInTransaction, ...(await start(prepared, parameters)) };
      });
      const piece = await interruptible(place, signal, () => pieceOf(running));
      if (piece.isLast) {
        await this.#finish(running, setup, text);
        return { ...piece, result: undefined };
      }
      const result = ++this.#count;
      this.#running.set(result, running);
      return { ...piece, result };
    } catch (error) {
      await this.#leave({ place, isKept, isInTransaction });
      throw error;
    }
  }

  async next(result: number, signal: AbortSignal): Promise<Piece> {
    const running = this.#running.get(result);
    if (running === undefined) throw new EngineFault({ type: "Fault", message: "The result has ended" });
    return interruptible(running.place, signal, () => pieceOf(running));
  }

  async end(result: number): Promise<undefined> {
    const running = this.#running.get(result);
    if (running === undefined) return;
    this.#running.delete(result);
    await this.#leave(running);
  }

  /** After all rows have come. */
  async #finish({ isKept, isInTransaction, place, prepared }: Running, setup: string, text: string) {
    if (!isKept) return void this.#places.give(place);
    if (isInTransaction) await duckdb.query(place.connection, "ROLLBACK");
    this.#kept.keep({ setup, text, place, prepared });
  }

  async #leave({ isKept, isInTransaction, place }: Pick<Running, "isKept" | "isInTransaction" | "place">) {
    if (!isKept) return this.#places.give(place);
    // An interrupted BEGIN or COMMIT may have left no transaction.
    if (isInTransaction) await duckdb.query(place.connection, "ROLLBACK").catch(() => {});
    await this.#places.remove(place).catch(() => {});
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
    const data = makeData({ type: new Struct(schema.fields), length, nullCount: 0, children });
    batches.push(new RecordBatch(schema, data));
    rows += length;
    bytes += data.byteLength;
  }
  return { rows: batches.length === 0 ? schemaBytes(schema) : batchBytes(concatBatches(batches)), isLast };
}

/** Runs the work of a connection, and interrupts it when the signal says so. */
async function interruptible<T>(
  { connection }: Workplace,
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
