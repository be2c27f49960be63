/**
 * Reads damaged files of each format, and ends with status 1 unless each gives rows or `KHONSU_FILE_INVALID`
 * within the limits of CPU time and memory. A damaged backup must never yield different rows.
 *
 *     node apps/node/test/fuzz/main.ts SEED RUNS [NAME...]
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { backupFrames } from "@khonsu/cluster/internal";
import { type Compression, FileError, readBatches, writeBatches } from "@khonsu/files";
import { writeFile } from "@khonsu/files/internal";
import { toJson } from "@khonsu/files/internal/values";
import { batchOfRows, parseSchema, rowsOf } from "@khonsu/files/values";
import { peakMemoryBytes } from "@khonsu/properties/peak-memory";
import type { RecordBatch } from "apache-arrow";
import { checkBackup, readBackup } from "../../src/client/transfer/backup-file.ts";
import { mutate, seeded } from "./mutate.ts";

/** The limits for one file of a few kilobytes. */
const CPU_SECONDS_MAX = 5;
const MEMORY_MIB_MAX = 1024;

const FILES: Readonly<Record<string, Compression>> = {
  "rows.csv": "none",
  "rows.tsv": "none",
  "rows.jsonl": "none",
  "rows.csv.zst": "none",
  "rows.arrow": "none",
  "rows.arrows": "none",
  "lz4.arrows": "lz4",
  "zstd.arrow": "zstd",
  "rows.parquet": "none",
  "snappy.parquet": "snappy",
  "rows.khonsu": "none",
};

const sample = batchOfRows(
  Array.from({ length: 40 }, (_, i) => ({
    id: i,
    km: i % 5 === 0 ? null : i / 8,
    note: `say "${i % 3}", é\n`,
    kind: ["tram", "bus"][i % 2]!,
    at: `2026-01-0${1 + (i % 9)}T10:00:00`,
    stops: [{ name: "Oslo\t", late: i % 2 === 0 }],
  })),
  parseSchema(
    "id: int64, km: float64, note: utf8, kind: dictionary<utf8>, at: timestamp[us], stops: list<struct<name: utf8, late: bool>>",
  ),
);

async function* entries(): AsyncGenerator<readonly [string, RecordBatch]> {
  yield ["a", sample];
  yield ["b", sample.slice(3, 9)];
}

/** Converts every value, so that a batch with wrong offsets fails here. */
async function contentOf(path: string): Promise<string> {
  let content = "";
  if (path.endsWith(".khonsu"))
    for await (const value of readBackup(path, (await checkBackup(path)).manifest, () => {}))
      content += value.key + (value.kind === "small" ? toJson([...rowsOf(value.batch)]) : "");
  else for await (const batch of readBatches(path)) for (const row of rowsOf(batch)) content = toJson(row);
  return content;
}

/** @returns a description of the problem */
async function check(path: string, expected: string): Promise<unknown> {
  const before = process.cpuUsage();
  try {
    const content = await contentOf(path);
    if (path.endsWith(".khonsu") && content !== expected) return "a damaged backup has other rows";
  } catch (error) {
    if (!(error instanceof FileError && error.code === "KHONSU_FILE_INVALID")) return error;
  }
  const { user, system } = process.cpuUsage(before);
  if (user + system > CPU_SECONDS_MAX * 1e6) return `it took ${Math.round((user + system) / 1e6)} s`;
  const memory = peakMemoryBytes() / 2 ** 20;
  return memory > MEMORY_MIB_MAX ? `it took ${Math.round(memory)} MiB` : undefined;
}

async function fuzz(path: string, compression: Compression, seed: number, runs: number): Promise<boolean> {
  if (path.endsWith(".khonsu")) await writeFile(path, backupFrames(entries()));
  else await writeBatches(path, [sample, sample.slice(3, 9)], { compression });
  const [original, expected] = [readFileSync(path), await contentOf(path)];
  for (let run = seed; run < seed + runs; run++) {
    writeFileSync(path, mutate(original, seeded(run), /\.(?:csv|tsv|jsonl)$/.test(path)));
    const fault = await check(path, expected);
    if (fault === undefined) continue;
    console.log(`seed ${run}:`, fault);
    return false;
  }
  return true;
}

const [seed = "1", runs = "1000", ...names] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), "khonsu-fuzz-"));
try {
  for (const name of names.length > 0 ? names : Object.keys(FILES)) {
    const isRight = await fuzz(join(directory, name), FILES[name]!, Number(seed), Number(runs));
    console.log(isRight ? "ok" : "FAILED", name);
    if (!isRight) process.exitCode = 1;
  }
} finally {
  rmSync(directory, { recursive: true });
}
