/** Runs a statement in the engine and streams its rows, with backpressure. */

import { concatBatches } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { emptyBatchOf } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchBytes, tableFrom } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { Piece } from "../engine/protocol.ts";
import type { Inputs } from "./inputs.ts";

export interface QueryResult extends AsyncIterable<RecordBatch> {
  readonly schema: Schema;
  /** Ends the query. Iterating to the end, or leaving the loop, does so too. */
  close(): Promise<void>;
}

/** @param inputs are released when the result ends */
export async function runQuery(
  engine: Engine,
  text: string,
  inputs: Inputs,
  parameters: RecordBatch | undefined,
  signal: AbortSignal | undefined,
): Promise<QueryResult> {
  const rows = parameters === undefined ? undefined : batchBytes(toRecordBatch(parameters));
  try {
    const { release: _, ...request } = inputs;
    const first = await engine.call("run", { ...request, text, parameters: rows }, signal);
    const { result } = first;
    if (result === undefined) inputs.release();
    return new Rows(first, result === undefined ? undefined : { engine, result, inputs, signal });
  } catch (error) {
    inputs.release();
    throw error;
  }
}

/** All rows of a result. */
export async function batchOfResult(result: QueryResult): Promise<RecordBatch> {
  const batches = await Array.fromAsync(result);
  return batches.length === 0 ? emptyBatchOf(result.schema) : concatBatches(batches);
}

export function resultOf(rows: RecordBatch): QueryResult {
  return {
    schema: rows.schema,
    close: async () => {},
    async *[Symbol.asyncIterator]() {
      if (rows.numRows > 0) yield rows;
    },
  };
}

/** The part of a result that is still in the engine. */
interface Rest {
  readonly engine: Engine;
  readonly result: number;
  readonly inputs: Inputs;
  readonly signal: AbortSignal | undefined;
}

class Rows implements QueryResult {
  readonly schema: Schema;
  readonly #first: readonly RecordBatch[];
  readonly #rest: Rest | undefined;
  #closed: Promise<void> | undefined;

  constructor(first: Piece, rest: Rest | undefined) {
    const { schema, batches } = tableFrom(first.rows);
    this.schema = schema;
    this.#first = batches;
    this.#rest = rest;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<RecordBatch, void, undefined> {
    try {
      // The engine works on the next rows while these are used.
      let next = this.#next(this.#rest === undefined);
      yield* this.#first;
      for (let piece = await next; piece !== undefined; piece = await next) {
        next = this.#next(piece.isLast);
        yield* tableFrom(piece.rows).batches;
      }
    } finally {
      await this.close();
    }
  }

  close(): Promise<void> {
    this.#closed ??= this.#end();
    return this.#closed;
  }

  #next(isEnd: boolean): Promise<Piece | undefined> {
    if (isEnd) return Promise.resolve(undefined);
    const { engine, result, signal } = this.#rest!;
    const next = engine.call("next", { result }, signal);
    next.catch(() => {});
    return next;
  }

  async #end(): Promise<void> {
    if (this.#rest === undefined) return;
    const { engine, result, inputs } = this.#rest;
    try {
      if (!engine.hasEnded) await engine.call("end", { result });
    } finally {
      inputs.release();
    }
  }
}
