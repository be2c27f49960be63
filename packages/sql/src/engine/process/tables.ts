/** Loads and updates the cached tables, which outlive a statement. */
import duckdb, { type Connection, type LogicalType, type PreparedStatement } from "@duckdb/node-bindings";
import { type Data, DataType, type RecordBatch } from "@khonsu/core/apache-arrow";
import { interimValue, mayEqualOthers } from "../../values/equal-values.ts";
import { converted } from "../../values/scalar.ts";
import { scalarAt } from "../../values/scalar-column.ts";
import { batchFrom } from "../arrow-stream.ts";
import type { Requests } from "../protocol.ts";
import { bindRow } from "./bind-parameters.ts";
import { EngineFault } from "./fault.ts";
import type { Instance } from "./instance.ts";
import { writeVector } from "./write-vector.ts";

/** Up to this many rows are updated one by one, which costs less than a join. */
const BOUND_ROWS_MAX = 3;

export class Tables {
  readonly #connection: Connection;
  readonly #catalog: string;
  /** A connection runs one statement at a time. */
  #last: Promise<unknown> = Promise.resolve();
  #lastUpdate: { readonly text: string; readonly prepared: PreparedStatement } | undefined;

  private constructor(connection: Connection, catalog: string) {
    this.#connection = connection;
    this.#catalog = catalog;
  }

  static async open(instance: Instance, catalog: string): Promise<Tables> {
    const connection = await instance.connect();
    await duckdb.query(connection, `ATTACH ':memory:' AS ${catalog}`);
    return new Tables(connection, catalog);
  }

  exec(sql: string): Promise<undefined> {
    return this.#serialized(async () => {
      await duckdb.query(this.#connection, sql);
      return undefined;
    });
  }

  load(table: string, rows: Uint8Array): Promise<undefined> {
    return this.#serialized(async () => {
      append(this.#connection, this.#catalog, table, batchFrom(rows));
      return undefined;
    });
  }

  patch({ table, updated, deleted, rows, lastId }: Requests["patch"]): Promise<undefined> {
    return this.#serialized(async () => {
      const [connection, batch] = [this.#connection, batchFrom(rows)];
      const path = `${this.#catalog}.main.${table}`;
      if (updated.length > 0) await this.#update(path, updated, batch);
      if (deleted.length > 0) await duckdb.query(connection, `DELETE FROM ${path} WHERE ${hasId(deleted)}`);
      if (batch.numRows > updated.length) append(connection, this.#catalog, table, batch, updated.length);
      if (lastId === undefined) return undefined;
      const last = await duckdb.query(connection, `SELECT 1 FROM ${path} WHERE rowid = ${lastId}`);
      if (duckdb.row_count(last) === 1) return undefined;
      throw new EngineFault({ type: "Fault", message: "The engine has given rows other ids" });
    });
  }

  /** @param rows the first ones are those for the ids */
  async #update(path: string, ids: readonly number[], rows: RecordBatch): Promise<void> {
    const connection = this.#connection;
    const names = rows.schema.fields.map(({ name }) => name);
    const interim = rows.data.children.flatMap((column, i) => {
      const value = interimValue(column.type);
      return value !== undefined && mayEqualOthers(column, ids.length) ? `${names[i]} = ${value}` : [];
    });
    if (interim.length > 0)
      await duckdb.query(connection, `UPDATE ${path} SET ${interim.join(", ")} WHERE ${hasId(ids)}`);
    const isBound = (_: number, row: number) => rows.data.children.every((data) => isBoundExactly(data, row));
    if (ids.length <= BOUND_ROWS_MAX && ids.every(isBound)) {
      const list = names.map((name) => `${name} = ?`).join(", ");
      const text = `UPDATE ${path} SET ${list} WHERE rowid = ?`;
      if (this.#lastUpdate?.text !== text)
        this.#lastUpdate = { text, prepared: await duckdb.prepare(connection, text) };
      const { prepared } = this.#lastUpdate;
      for (const [row, id] of ids.entries()) {
        bindRow(prepared, rows, row);
        duckdb.bind_int64(prepared, names.length + 1, BigInt(id));
        await duckdb.execute_prepared(prepared);
      }
      return;
    }
    const staged = `${this.#catalog}.main.staged`;
    await duckdb.query(connection, `CREATE OR REPLACE TABLE ${staged} AS FROM ${path} LIMIT 0`);
    append(connection, this.#catalog, "staged", rows, 0, ids.length);
    const list = names.map((name) => `${name} = s.${name}`).join(", ");
    const source = `SELECT * FROM ${staged} POSITIONAL JOIN (SELECT unnest(${listOf(ids)}) AS id)`;
    const update = `UPDATE ${path} AS t SET ${list} FROM (${source}) AS s WHERE t.rowid = s.id`;
    await duckdb.query(connection, `${update}; DROP TABLE ${staged}`);
  }

  #serialized<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    return done;
  }
}

/** Whether the value is the same as a parameter and in a loaded column. */
function isBoundExactly(data: Data, row: number): boolean {
  const scalar = scalarAt(data, row);
  const isCoded = DataType.isDictionary(data.type) && scalar?.kind !== "text";
  return scalar === null || (scalar !== undefined && !isCoded && converted(scalar, data.type) !== undefined);
}

/** The engine parses a long list faster from a string. */
function listOf(ids: readonly number[]): string {
  return `'[${ids.join()}]'::BIGINT[]`;
}

function hasId(ids: readonly number[]): string {
  return ids.length === 1 ? `rowid = ${ids[0]}` : `rowid IN (SELECT unnest(${listOf(ids)}))`;
}

/** Adds the rows from `from` up to `to` to a table. */
export function append(
  connection: Connection,
  catalog: string,
  table: string,
  { data }: RecordBatch,
  from = 0,
  to: number = data.length,
): void {
  const appender = duckdb.appender_create_ext(connection, catalog, "main", table);
  const types = data.children.map((_, i) => duckdb.appender_column_type(appender, i));
  const size = duckdb.vector_size();
  for (let start = from; start < to; start += size)
    duckdb.append_data_chunk(appender, chunkOf(data.children, types, start, Math.min(size, to - start)));
  duckdb.appender_close_sync(appender);
}

type Columns = RecordBatch["data"]["children"];

function chunkOf(
  columns: Columns,
  types: readonly LogicalType[],
  start: number,
  length: number,
): duckdb.DataChunk {
  const chunk = duckdb.create_data_chunk(types);
  for (const [i, column] of columns.entries())
    writeVector(duckdb.data_chunk_get_vector(chunk, i), types[i]!, column, start, length);
  duckdb.data_chunk_set_size(chunk, length);
  return chunk;
}
