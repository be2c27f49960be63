/**
 * The cost of `khonsu put` of a large file into one node, beside DuckDB loading the same file into a database
 * on disk. Each load has new processes. CPU time includes the start of the client and of Python.
 */
import { type ChildProcess, execFile, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { writeBatches } from "@khonsu/files";
import { Int64, makeVector, type RecordBatch } from "apache-arrow";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import type { Usage } from "../cluster/usage-probe.ts";
import type { Progress } from "../progress.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import { trips } from "./files.ts";
import type { SuiteOptions } from "./suite.ts";

const KHONSU = fileURLToPath(new URL("../../../../apps/node/bin/khonsu.mjs", import.meta.url));
const DUCKDB = fileURLToPath(new URL("../peers/duckdb-load.py", import.meta.url));
const PROBE = ["--expose-gc", "--import", new URL("../cluster/usage-probe.ts", import.meta.url).href];
const BATCH_ROWS = 50_000;
/** The node's checkpoint after the load counts too. */
const SETTLE_MS = 3000;

export function load({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  return loads(quick ? [200_000, 2_000_000] : [2_000_000, 20_000_000], progress);
}

async function loads(sizes: readonly number[], progress: Progress): Promise<SuiteResult> {
  const details: Detail[] = [];
  progress.plan(2 * sizes.length);
  for (const format of ["csv", "parquet"]) {
    for (const rows of sizes) {
      const directory = await mkdtemp(join(tmpdir(), "khonsu-bench-load-"));
      try {
        details.push({ format, rows, ...(await measure(directory, format, rows)) });
      } finally {
        await rm(directory, { recursive: true, force: true });
      }
      progress.step(`${format}, ${rows} rows`);
    }
  }
  return { rows: [], details };
}

async function measure(directory: string, format: string, rows: number): Promise<Detail> {
  const path = join(directory, `trips.${format}`);
  const batches = tripsWithIds(rows);
  await writeBatches(path, batches);
  const columnBytes = batches.reduce((sum, { data }) => sum + data.byteLength, 0);
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const node = await startNode(directory, address);
  try {
    const before = await usageOf(node);
    const started = performance.now();
    const client = await runCommand(directory, address, "put", "trips", path);
    const seconds = (performance.now() - started) / 1000;
    await sleep(SETTLE_MS);
    const after = await usageOf(node);
    return {
      seconds: rounded(seconds),
      "client CPU s": rounded(client.cpuSeconds),
      "node CPU s": rounded(after.cpuSeconds - before.cpuSeconds),
      "DuckDB CPU s": (await duckdbSeconds(directory, path)) ?? "no duckdb in Python",
      "client peak MB": rounded(client.peakBytes / 1e6),
      "node peak MB": rounded(after.peakBytes / 1e6),
      "node holds MB": rounded((after.heldBytes - before.heldBytes) / 1e6),
      "columns MB": rounded(columnBytes / 1e6),
    };
  } finally {
    if (node.kill("SIGKILL")) await once(node, "exit");
  }
}

/** The batches share all columns but `id`, so that many rows take little memory here. */
function tripsWithIds(rows: number): RecordBatch[] {
  const [model] = trips(Math.min(rows, BATCH_ROWS)) as [RecordBatch];
  return Array.from({ length: Math.ceil(rows / model.numRows) }, (_, batch) => {
    const data = BigInt64Array.from({ length: model.numRows }, (_, row) =>
      BigInt(batch * model.numRows + row),
    );
    return model.setChild("id", makeVector({ type: new Int64(), data }));
  });
}

export async function startNode(directory: string, address: string): Promise<ChildProcess> {
  const config = join(directory, "node.json");
  const bootstrap = [{ node: 1, address }];
  const data = join(directory, "data");
  await writeFile(
    config,
    JSON.stringify({ node: 1, cluster: "load", data, bootstrap, placement: { replicas: 1 } }),
  );
  const node = fork(KHONSU, ["serve", "--config", config], {
    execArgv: PROBE,
    stdio: ["ignore", "pipe", "ignore", "ipc"],
  });
  await Promise.race([once(node.stdout!, "data"), once(node, "exit")]);
  if (node.exitCode !== null) throw new Error("The node did not start");
  node.stdout!.resume();
  return node;
}

async function usageOf(node: ChildProcess): Promise<Usage> {
  node.send("usage");
  return (await once(node, "message"))[0];
}

/** Runs `khonsu` on the node, and returns the resource usage of its process. */
export async function runCommand(
  directory: string,
  address: string,
  ...args: readonly string[]
): Promise<Usage> {
  const file = join(directory, "usage.json");
  const env = { ...process.env, KHONSU_DIR: undefined, BENCH_USAGE_FILE: file };
  const command = [KHONSU, ...args, "--address", address, "--timeout", "120"];
  await promisify(execFile)(process.execPath, [...PROBE, ...command], { env });
  return JSON.parse(await readFile(file, "utf8"));
}

/** `PYTHON` names the interpreter; default: `python3`. Undefined if it has no DuckDB. */
function duckdbSeconds(directory: string, path: string): Promise<number | undefined> {
  return promisify(execFile)(process.env.PYTHON ?? "python3", [
    DUCKDB,
    join(directory, "trips.duckdb"),
    path,
  ]).then(
    ({ stdout }) => rounded(Number(stdout.trim().split("\n").at(-1))),
    () => undefined,
  );
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}
