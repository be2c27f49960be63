/**
 * The cost of `khonsu put` of a large file into one node, beside DuckDB loading the same file into a database
 * on disk. Each load has new processes, and the figures are medians. CPU time includes the start of the
 * client and of Python. Then the memory that a node needs for such a table, with an index, while its rows are
 * updated.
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
import { connectCluster } from "@khonsu/transport-connect";
import type { RecordBatch } from "apache-arrow";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import {
  buildIndex,
  indexBytesOf,
  loadTable,
  tripsWithIds,
  updaterOf,
  updateSteadily,
} from "../cluster/large-table.ts";
import type { Usage } from "../cluster/usage-probe.ts";
import { median } from "../compare.ts";
import { rounded } from "../report/count.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const KHONSU = fileURLToPath(new URL("../../../../apps/node/bin/khonsu.mjs", import.meta.url));
const DUCKDB = fileURLToPath(new URL("../peers/duckdb-load.py", import.meta.url));
const PROBE = ["--expose-gc", "--import", new URL("../cluster/usage-probe.ts", import.meta.url).href];
/** The probe loads before the command turns its cache on, and would count a TypeScript parser. */
const NODE_COMPILE_CACHE = fileURLToPath(new URL("../../node_modules/.cache/compiled", import.meta.url));
/** The node's checkpoint after the load counts too. */
const SETTLE_MS = 3000;
const ROWS = 2_000_000;
const ROUNDS = 5;

const UPDATES_PER_SECOND = 1000;
/** Longer than a node keeps old versions, so that their number has stopped growing. */
const STEADY_SECONDS = 80;

/** The values of `--only`. */
export const LOAD_GROUPS: readonly string[] = ["put", "memory"];

export async function load({ quick, progress, only, rows = ROWS }: SuiteOptions): Promise<SuiteResult> {
  const cases = new Map<string, (directory: string) => Promise<Detail>>();
  for (const format of only === "memory" ? [] : ["csv", "parquet"])
    cases.set(format, (path) => costOfPut(path, format, rows, quick ? 1 : ROUNDS));
  if (only !== "put") cases.set("memory", (path) => memoryOf(path, rows, quick ? 10 : STEADY_SECONDS));
  const details: Detail[] = [];
  progress.plan(cases.size);
  for (const [name, run] of cases) {
    const directory = await mkdtemp(join(tmpdir(), "khonsu-bench-load-"));
    try {
      details.push(await run(directory));
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
    progress.step(name);
  }
  if (only !== "memory" && details[0]!["× DuckDB"] === undefined)
    progress.note("skipped DuckDB: Python has no duckdb");
  return { rows: [], details };
}

async function costOfPut(directory: string, format: string, rows: number, rounds: number): Promise<Detail> {
  const path = join(directory, `trips.${format}`);
  const batches = tripsWithIds(rows);
  await writeBatches(path, batches);
  const all: Record<string, number>[] = [];
  while (all.length < rounds) {
    const round = await mkdtemp(join(directory, "round-"));
    all.push(await putOnce(round, path));
    await rm(round, { recursive: true });
  }
  const medians = Object.keys(all[0]!).map((name) => [name, rounded(median(all.map((each) => each[name]!)))]);
  return {
    format,
    rows,
    rounds,
    ...Object.fromEntries(medians),
    "columns MB": rounded(bytesOf(batches) / 1e6),
  };
}

async function putOnce(directory: string, path: string): Promise<Record<string, number>> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const node = await startNode(directory, address);
  try {
    const before = await usageOf(node);
    const started = performance.now();
    const client = await runCommand(directory, address, "put", "trips", path);
    const seconds = (performance.now() - started) / 1000;
    await sleep(SETTLE_MS);
    const after = await usageOf(node);
    const nodeSeconds = after.cpuSeconds - before.cpuSeconds;
    const peerSeconds = await duckdbSeconds(directory, path);
    return {
      seconds,
      "client CPU s": client.cpuSeconds,
      "node CPU s": nodeSeconds,
      ...(peerSeconds !== undefined && {
        "DuckDB CPU s": peerSeconds,
        "× DuckDB": (client.cpuSeconds + nodeSeconds) / peerSeconds,
      }),
      "client peak MB": client.peakBytes / 1e6,
      "node peak MB": after.peakBytes / 1e6,
      "node holds MB": (after.heldBytes - before.heldBytes) / 1e6,
    };
  } finally {
    if (node.kill("SIGKILL")) await once(node, "exit");
  }
}

/**
 * The memory of a node with one replica of a table, while the table's old versions are purged as they age.
 */
async function memoryOf(directory: string, rows: number, seconds: number): Promise<Detail> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const node = await startNode(directory, address);
  try {
    await using client = await connectCluster({ addresses: [address] });
    const empty = await usageOf(node);
    await loadTable(client, rows);
    await buildIndex(client);
    const rate = await updateSteadily(updaterOf(client, rows), UPDATES_PER_SECOND, seconds);
    const steady = (await usageOf(node)).heldBytes - empty.heldBytes;
    const [columnBytes, indexBytes] = [bytesOf(tripsWithIds(rows)), await indexBytesOf(rows)];
    return {
      rows,
      "updates per second": rounded(rate),
      "columns MB": rounded(columnBytes / 1e6),
      "indexes MB": rounded(indexBytes / 1e6),
      "node holds MB": rounded(steady / 1e6),
      "without the indexes, × columns": rounded((steady - indexBytes) / columnBytes),
    };
  } finally {
    if (node.kill("SIGKILL")) await once(node, "exit");
  }
}

function bytesOf(batches: readonly RecordBatch[]): number {
  return batches.reduce((sum, { data }) => sum + data.byteLength, 0);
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
  const env = { ...process.env, KHONSU_DIR: undefined, BENCH_USAGE_FILE: file, NODE_COMPILE_CACHE };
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
