/** Runs statements and hands out their results piece by piece, as fast as they are asked for. */
import duckdb, { type LogicalType, type PreparedStatement, type Result } from "@duckdb/node-bindings";
import { concatBatches } from "@khonsu/core";
import { Field, makeData, RecordBatch, Schema, Struct } from "apache-arrow";
import { batchBytes, batchFrom, schemaBytes } from "../arrow-stream.ts";
import type { Answers, Piece, Requests } from "../protocol.ts";
import { bindParameters } from "./bind-parameters.ts";
import { EngineFault } from "./fault.ts";
import type { Instance } from "./instance.ts";
import { KeptQueries } from "./kept-queries.ts";
import { readVector } from "./read-vector.ts";
import { arrowTypeOf, distinctNames } from "./result-type.ts";
import { type Workplace, Workplaces } from "./workplaces.ts";

/** A piece of a result has at least so many rows, or bytes, unless it is the last one. */
const PIECE_ROWS = 65_536;
const PIECE_BYTES = 2 ** 22;

interface Running {
  readonly place: Workplace;
  readonly prepared: PreparedStatement;
  /** Whether the workplace has committed views, and is only for this query. */
  readonly isKept: boolean;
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

  async run(
    { setup, text, definition, parameters }: Requests["run"],
    signal: AbortSignal,
  ): Promise<Answers["run"]> {
    const ready = definition === undefined ? this.#kept.take(setup, text) : undefined;
    const isKept = ready !== undefined;
    const place = ready?.place ?? (await this.#places.take(setup));
    try {
      const running = await interruptible(place, signal, async () => {
        if (definition !== undefined)
          await duckdb.execute_prepared(await duckdb.prepare(place.connection, definition));
        const prepared = ready?.prepared ?? (await duckdb.prepare(place.connection, text));
        return { place, prepared, isKept, ...(await start(prepared, parameters)) };
      });
      const piece = await interruptible(place, signal, () => pieceOf(running));
      if (piece.isLast) {
        if (definition === undefined) await this.#finish(running, setup, text);
        else await this.#leave(running);
        return { ...piece, result: undefined };
      }
      const result = ++this.#count;
      this.#running.set(result, running);
      return { ...piece, result };
    } catch (error) {
      await this.#leave({ place, isKept });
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
  async #finish({ isKept, place, prepared }: Running, setup: string, text: string): Promise<void> {
    const isQuery = duckdb.prepared_statement_type(prepared) === duckdb.StatementType.SELECT;
    if (isKept || (isQuery && this.#kept.isAgain(setup, text))) {
      if (!isKept) await this.#places.commit(place);
      this.#kept.keep({ setup, text, place, prepared });
    } else void this.#places.give(place);
  }

  async #leave({ isKept, place }: Pick<Running, "isKept" | "place">): Promise<void> {
    await (isKept ? this.#places.remove(place) : this.#places.give(place));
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
  const fields = types.map((type, i) => new Field(names[i]!, arrowTypeOf(type), true));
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
