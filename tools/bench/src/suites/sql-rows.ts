/** Prepared statements on single rows of a table with a primary key, beside DuckDB. */
import duckdb from "@duckdb/node-bindings";
import { Khonsu } from "@khonsu/core";
import { SqlDatabase } from "@khonsu/sql";
import { tableFromArrays } from "apache-arrow";
import type { BenchCase, Subject } from "../compare.ts";

const UPDATE = "update t set v = v + 1 where id = ?";

/** The statements of one operation. All of them get the same key. */
const OPERATIONS = [
  ["select by key", ["select v from t where id = ?"]],
  ["update by key", [UPDATE]],
  ["delete and insert by key", ["delete from t where id = ?", "insert into t values (?, 0)"]],
  ["update by key, then sum", [UPDATE, "select sum(v) from t"]],
] as const;

function setupOf(rows: number): readonly string[] {
  return [
    "create table t (id int primary key, v double)",
    `insert into t select range, range from range(${rows})`,
  ];
}

/** Keys that are spread over the table. */
function keysOf(rows: number): () => number {
  let count = 0;
  return () => (++count * 7919) % rows;
}

export function rowCases(rows: number, operations: number): BenchCase[] {
  return OPERATIONS.map(([name, texts]) => ({
    name: `${name}, ${rows.toLocaleString("en")} rows`,
    operations,
    slice: 1,
    subjects: [khonsu(rows, texts), plainDuckDb(rows, texts)],
  }));
}

function khonsu(rows: number, texts: readonly string[]): Subject {
  return {
    name: "khonsu",
    prepare: async () => {
      const db = await Khonsu.open();
      const database = new SqlDatabase(db);
      const session = database.openSession();
      for (const text of setupOf(rows)) await session.execute(text);
      const statements = await Promise.all(texts.map((text) => session.prepare(text)));
      const nextKey = keysOf(rows);
      return {
        run: async (count) => {
          for (let i = 0; i < count; i++) {
            const [key] = tableFromArrays({ id: Int32Array.of(nextKey()) }).batches;
            for (const statement of statements) {
              const parameters = statement.parameters.fields.length === 0 ? undefined : key;
              if (statement.kind === "change") await statement.change(parameters);
              else for await (const _ of await statement.run(parameters));
            }
          }
        },
        close: async () => {
          await database.close();
          await db.close();
        },
      };
    },
  };
}

function plainDuckDb(rows: number, texts: readonly string[]): Subject {
  return {
    name: "duckdb, primary key",
    prepare: async () => {
      const connection = await duckdb.connect(await duckdb.open(":memory:"));
      for (const text of setupOf(rows)) await duckdb.query(connection, text);
      const statements: duckdb.PreparedStatement[] = [];
      for (const text of texts) statements.push(await duckdb.prepare(connection, text));
      const nextKey = keysOf(rows);
      return {
        run: async (count) => {
          for (let i = 0; i < count; i++) {
            const key = nextKey();
            for (const statement of statements) {
              if (duckdb.nparams(statement) > 0) duckdb.bind_int32(statement, 1, key);
              await duckdb.fetch_chunk(await duckdb.execute_prepared(statement));
            }
          }
        },
        close: () => duckdb.disconnect_sync(connection),
      };
    },
  };
}
