/**
 * The speed of reading CSV, JSON lines and Parquet into Arrow batches with inferred types, in rows per
 * second, beside DuckDB and pyarrow on one thread. The files of all formats have the same rows: numbers, a
 * few names, times, and a text that differs in every row.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readBatches, writeBatches } from "@khonsu/files";
import {
  Float64,
  Int64,
  makeVector,
  type RecordBatch,
  Table,
  Timestamp,
  TimeUnit,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import { pythonReader } from "../peers/python-reader.ts";
import type { SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const CITIES = ["Oslo", "Ghent", "Lima", "Pune", "Kyoto", "Turin", "Quito", "Cork"];
const FORMATS = [
  ["CSV", "csv", "csv"],
  ["JSON lines", "json", "jsonl"],
  ["Parquet with Snappy", "parquet", "parquet"],
] as const;

export async function files({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const directory = await mkdtemp(join(tmpdir(), "khonsu-bench-files-"));
  try {
    const cases = await fileCases(directory, quick ? 100_000 : 1_000_000);
    return { rows: await compare(cases, { suite: "files", rounds: quick ? 3 : 5, progress }), details: [] };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/**
 * Writes the files and returns the cases that read them. An operation is a row, and each run reads a whole
 * file.
 */
export async function fileCases(directory: string, rows: number): Promise<BenchCase[]> {
  const batches = trips(rows);
  const cases: BenchCase[] = [];
  for (const [name, format, ending] of FORMATS) {
    const path = join(directory, `trips.${ending}`);
    await writeBatches(path, batches);
    const peers = (["duckdb", "pyarrow"] as const).map((reader) => pythonReader(reader, format, path, rows));
    const subjects = [khonsu(path, rows), ...peers];
    cases.push({ name: `read ${name}`, operations: rows, warmUp: rows, slice: rows, subjects });
  }
  return cases;
}

function khonsu(path: string, rows: number): Subject {
  return {
    name: "khonsu",
    prepare: () => ({
      run: async () => {
        let found = 0;
        for await (const batch of readBatches(path)) found += batch.numRows;
        if (found !== rows) throw new Error(`${found} of ${rows} rows were read from ${path}`);
      },
    }),
  };
}

/** The same rows at each call. */
export function trips(rows: number): RecordBatch[] {
  const numbers = Array.from({ length: rows }, (_, i) => (i * 48_271) % 2_147_483_647);
  return new Table({
    id: makeVector({ type: new Int64(), data: BigInt64Array.from(numbers, (_, i) => BigInt(i)) }),
    city: vectorFromArray(
      numbers.map((number) => CITIES[number % CITIES.length]!),
      new Utf8(),
    ),
    km: makeVector({ type: new Float64(), data: Float64Array.from(numbers, (number) => number / 1000) }),
    at: makeVector({
      type: new Timestamp(TimeUnit.MICROSECOND),
      data: BigInt64Array.from(numbers, (number) => 1_600_000_000_000_000n + BigInt(number) * 1_000_000n),
    }),
    note: vectorFromArray(
      numbers.map((number) => `trip ${number}`),
      new Utf8(),
    ),
  }).batches;
}
