/** DuckDB without Khonsu: the reference for the results of statements. */
import duckdb, { type Connection } from "@duckdb/node-bindings";
import { makeData, RecordBatch, Schema, Struct } from "apache-arrow";
import { readVector } from "../../src/engine/process/read-vector.ts";
import { arrowFieldOf, distinctNames } from "../../src/engine/process/result-type.ts";

export type Bound = number | string | Date | Uint8Array | null;

export class PlainDuckDb {
  readonly #connection: Connection;

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  static async open(): Promise<PlainDuckDb> {
    const config = duckdb.create_config();
    duckdb.set_config(config, "threads", "1");
    duckdb.set_config(config, "autoinstall_known_extensions", "false");
    const plain = new PlainDuckDb(await duckdb.connect(await duckdb.open(":memory:", config)));
    await plain.exec("SET TimeZone = 'UTC'");
    return plain;
  }

  async exec(text: string): Promise<void> {
    await duckdb.query(this.#connection, text);
  }

  /** A change has one row, with the number of rows that it changed. */
  async run(text: string, values: readonly Bound[]): Promise<readonly RecordBatch[]> {
    const prepared = await duckdb.prepare(this.#connection, text);
    for (const [i, value] of values.entries()) {
      if (value === null) duckdb.bind_null(prepared, i + 1);
      else if (typeof value === "string") duckdb.bind_varchar(prepared, i + 1, value);
      else if (value instanceof Uint8Array) duckdb.bind_blob(prepared, i + 1, value);
      else if (value instanceof Date)
        duckdb.bind_timestamp(prepared, i + 1, { micros: BigInt(value.getTime()) * 1000n });
      else if (Number.isInteger(value)) duckdb.bind_int64(prepared, i + 1, BigInt(value));
      else duckdb.bind_double(prepared, i + 1, value);
    }
    const result = await duckdb.execute_prepared(prepared);
    const types = Array.from({ length: duckdb.column_count(result) }, (_, i) =>
      duckdb.column_logical_type(result, i),
    );
    const names = distinctNames(types.map((_, i) => duckdb.column_name(result, i)));
    const fields = types.map((type, i) => arrowFieldOf(names[i]!, type));
    const batches: RecordBatch[] = [];
    for (;;) {
      const chunk = await duckdb.fetch_chunk(result);
      const length = chunk === null ? 0 : duckdb.data_chunk_get_size(chunk);
      if (chunk === null || length === 0) return batches;
      const children = types.map((type, i) =>
        readVector(duckdb.data_chunk_get_vector(chunk, i), type, fields[i]!.type, length),
      );
      const data = makeData({ type: new Struct(fields), length, nullCount: 0, children });
      batches.push(new RecordBatch(new Schema(fields), data));
    }
  }
}
