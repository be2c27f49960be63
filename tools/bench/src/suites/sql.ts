/**
 * Queries over a table of a store, beside the same queries in DuckDB on the same rows, already loaded.
 * Khonsu's figure has what a query costs besides: the snapshot, the way to the engine's process, and Arrow
 * rows. The table is handed to the engine once, before the first round.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import duckdb from "@duckdb/node-bindings";
import { Khonsu } from "@khonsu/core";
import { writeBatches } from "@khonsu/files";
import { SqlDatabase } from "@khonsu/sql";
import { type RecordBatch, Table } from "apache-arrow";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import type { SuiteResult } from "../report/row.ts";
import { trips } from "./files.ts";
import { rowCases } from "./sql-rows.ts";
import type { SuiteOptions } from "./suite.ts";

export const QUERIES = [
  ["group", "select city, avg(km) as km, count(*) as trips from trips group by city"],
  [
    "filter and order",
    "select id, note from trips where km > 1000 and city <> 'Lima' order by km desc limit 10",
  ],
  ["group by text", "select count(*) as notes from (select note from trips group by note)"],
] as const;

export async function sql({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const cases = sqlCases(trips(1_000_000), quick ? 10 : 50);
  for (const rows of [10_000, 1_000_000]) cases.push(...rowCases(rows, quick ? 20 : 100));
  return { rows: await compare(cases, { suite: "sql", rounds: quick ? 3 : 5, progress }), details: [] };
}

/** An operation is a query. */
export function sqlCases(batches: readonly RecordBatch[], operations: number): BenchCase[] {
  return QUERIES.map(([name, query]) => ({
    name,
    operations,
    slice: 1,
    subjects: [khonsu(batches, query), loadedDuckDb(batches, query)],
  }));
}

function khonsu(batches: readonly RecordBatch[], query: string): Subject {
  return {
    name: "khonsu",
    prepare: async () => {
      const db = await Khonsu.open();
      await db.transact((tx) => tx.write("trips", new Table([...batches])));
      const database = new SqlDatabase(db);
      const statement = await database.openSession().prepare(query);
      return {
        run: async (count) => {
          for (let i = 0; i < count; i++) for await (const _ of await statement.query(undefined));
        },
        close: async () => {
          await database.close();
          await db.close();
        },
      };
    },
  };
}

function loadedDuckDb(batches: readonly RecordBatch[], query: string): Subject {
  return {
    name: "duckdb, loaded",
    prepare: async () => {
      const directory = await mkdtemp(join(tmpdir(), "khonsu-bench-sql-"));
      const connection = await duckdb.connect(await duckdb.open(":memory:"));
      try {
        const path = join(directory, "trips.parquet");
        await writeBatches(path, batches);
        await duckdb.query(connection, `CREATE TABLE trips AS FROM '${path}'`);
      } finally {
        await rm(directory, { recursive: true });
      }
      const prepared = await duckdb.prepare(connection, query);
      return {
        run: async (count) => {
          for (let i = 0; i < count; i++) await takeRows(await duckdb.execute_prepared_streaming(prepared));
        },
        close: () => duckdb.disconnect_sync(connection),
      };
    },
  };
}

async function takeRows(result: duckdb.Result): Promise<void> {
  for (;;) {
    const chunk = await duckdb.fetch_chunk(result);
    if (chunk === null || duckdb.data_chunk_get_size(chunk) === 0) return;
  }
}
