/**
 * SQL on a store, beside the same statements in DuckDB on the same rows, already loaded. Khonsu's figures
 * include the snapshot, the way to the engine's process, and Arrow rows. `BENCH_SQL_BASELINE` names an
 * installed checkout of another commit, which then runs the analytical queries too.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import duckdb from "@duckdb/node-bindings";
import { Khonsu } from "@khonsu/core";
import { writeBatches } from "@khonsu/files";
import { SqlDatabase } from "@khonsu/sql";
import { type RecordBatch, Table } from "apache-arrow";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import type { SuiteResult } from "../report/row.ts";
import { trips } from "./files.ts";
import { clientMemory } from "./sql-client.ts";
import { CpuTimes } from "./sql-cpu.ts";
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

type Packages = readonly [
  core: { readonly Khonsu: typeof Khonsu },
  sql: { readonly SqlDatabase: typeof SqlDatabase },
];

export async function sql({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const checkout = process.env.BENCH_SQL_BASELINE;
  const load = (name: string) =>
    import(pathToFileURL(join(checkout!, "packages", name, "src/index.ts")).href);
  const baseline: Packages | undefined =
    checkout === undefined ? undefined : [await load("core"), await load("sql")];
  const cases = [10_000, 1_000_000].flatMap((rows) => [
    ...rowCases(rows, quick ? 300 : 1000),
    ...sqlCases(trips(rows), (quick ? 1 : 3) * (rows > 10_000 ? 10 : 100), baseline),
  ]);
  const times = new CpuTimes();
  const measured = cases.map((each) => times.measured(each));
  const rows = await compare(measured, { suite: "sql", rounds: quick ? 3 : 5, progress });
  const notes = baseline
    ? []
    : ["Set BENCH_SQL_BASELINE to compare the analytical queries with another commit."];
  return { rows, details: [...times.details(), await clientMemory(2_000_000)], notes };
}

/** An operation is a query. */
export function sqlCases(
  batches: readonly RecordBatch[],
  operations: number,
  baseline?: Packages,
): BenchCase[] {
  const rows = batches.reduce((sum, { numRows }) => sum + numRows, 0);
  return QUERIES.map(([name, query]) => ({
    name: `${name}, ${rows.toLocaleString("en")} rows`,
    operations,
    subjects: [
      khonsu("khonsu", [{ Khonsu }, { SqlDatabase }], batches, query),
      loadedDuckDb(batches, query),
      ...(baseline ? [khonsu("baseline", baseline, batches, query)] : []),
    ],
  }));
}

function khonsu(
  name: string,
  [core, sql]: Packages,
  batches: readonly RecordBatch[],
  query: string,
): Subject {
  return {
    name,
    prepare: async () => {
      const db = await core.Khonsu.open();
      await db.transact((tx) => tx.write("trips", new Table([...batches])));
      const database = new sql.SqlDatabase(db);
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
