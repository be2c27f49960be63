/** Changes rows of the cached tables through one connection. */
import { isDeepStrictEqual } from "node:util";
import duckdb, { type Connection, type PreparedStatement } from "@duckdb/node-bindings";
import { type Data, DataType, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { columnReaders } from "@khonsu/files/internal/values";
import { interimValue, mayEqualOthers } from "../../values/equal-values.ts";
import { converted } from "../../values/scalar.ts";
import { scalarAt } from "../../values/scalar-column.ts";
import { batchFrom } from "../arrow-stream.ts";
import type { Patch, Requests } from "../protocol.ts";
import { append } from "./append-rows.ts";
import { bindRow } from "./bind-parameters.ts";
import { EngineFault } from "./fault.ts";
import { readVector } from "./read-vector.ts";
import { arrowFieldOf } from "./result-type.ts";

/** Up to this many rows are updated one by one, which costs less than a join. */
const BOUND_ROWS_MAX = 3;

let patchers = 0;

export class Patcher {
  readonly #connection: Connection;
  readonly #catalog: string;
  /** The table for the new values of many rows. */
  readonly #staged = `staged${++patchers}`;
  #lastUpdate: { readonly text: string; readonly prepared: PreparedStatement } | undefined;

  constructor(connection: Connection, catalog: string) {
    this.#connection = connection;
    this.#catalog = catalog;
  }

  async patch({ table, updated, assigned, deleted, rows, lastId }: Patch): Promise<undefined> {
    const [connection, batch] = [this.#connection, batchFrom(rows)];
    const path = `${this.#catalog}.main.${table}`;
    if (updated.length > 0 && assigned.length > 0)
      await this.#update(path, updated, columnsNamed(batch, assigned));
    if (deleted.length > 0) await duckdb.query(connection, `DELETE FROM ${path} WHERE ${hasId(deleted)}`);
    if (batch.numRows > updated.length) append(connection, this.#catalog, table, batch, updated.length);
    if (lastId === undefined) return undefined;
    const last = await duckdb.query(connection, `SELECT 1 FROM ${path} WHERE rowid = ${lastId}`);
    if (duckdb.row_count(last) === 1) return undefined;
    throw new EngineFault({ type: "Fault", message: "The engine has given rows other ids" });
  }

  /** The engine's own comparison takes -0 for 0. Values that are only read differently count as changed. */
  async compare({ table, ids, rows }: Requests["compare"]): Promise<readonly string[]> {
    const batch = batchFrom(rows);
    const names = batch.schema.fields.map(({ name }) => name);
    // A sort costs a third of the time, even for one row.
    const order = ids.length === 1 ? "" : "ORDER BY rowid";
    const query = `SELECT ${names} FROM ${this.#catalog}.main.${table} WHERE ${hasId(ids)} ${order}`;
    const result = await duckdb.query(this.#connection, query);
    const types = names.map((_, i) => duckdb.column_logical_type(result, i));
    const schema = new Schema(types.map((type, i) => arrowFieldOf(names[i]!, type)));
    const [given, changed] = [columnReaders(batch), new Set<string>()];
    for (let start = 0; start < ids.length;) {
      const chunk = (await duckdb.fetch_chunk(result))!;
      const length = duckdb.data_chunk_get_size(chunk);
      const columns = types.map((type, i) =>
        readVector(duckdb.data_chunk_get_vector(chunk, i), type, schema.fields[i]!.type, length),
      );
      for (const [i, read] of columnReaders(uncheckedBatch(schema, columns, length)).entries())
        for (let row = 0; row < length && !changed.has(names[i]!); row++)
          if (!isDeepStrictEqual(read(row), given[i]!(start + row))) changed.add(names[i]!);
      start += length;
    }
    return [...changed];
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
    const staged = `${this.#catalog}.main.${this.#staged}`;
    await duckdb.query(
      connection,
      `CREATE OR REPLACE TABLE ${staged} AS SELECT ${names} FROM ${path} LIMIT 0`,
    );
    append(connection, this.#catalog, this.#staged, rows, 0, ids.length);
    const list = names.map((name) => `${name} = s.${name}`).join(", ");
    const source = `SELECT * FROM ${staged} POSITIONAL JOIN (SELECT unnest(${listOf(ids)}) AS id)`;
    const update = `UPDATE ${path} AS t SET ${list} FROM (${source}) AS s WHERE t.rowid = s.id`;
    await duckdb.query(connection, `${update}; DROP TABLE ${staged}`);
  }
}

function columnsNamed(batch: RecordBatch, names: readonly string[]): RecordBatch {
  const { data, numRows, schema } = batch;
  if (names.length === schema.fields.length) return batch;
  const isNamed = (_: unknown, i: number) => names.includes(schema.fields[i]!.name);
  return uncheckedBatch(new Schema(schema.fields.filter(isNamed)), data.children.filter(isNamed), numRows);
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
