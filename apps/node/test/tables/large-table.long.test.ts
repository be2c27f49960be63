/** A table that is larger than the memory limit of any node loads, serves, and is backed up and restored. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { internalsOf } from "@khonsu/core/tables";
import { writeBatches } from "@khonsu/files";
import { connectCluster } from "@khonsu/transport-connect";
import { makeVector, type RecordBatch, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { ProcessCluster } from "../processes/process-cluster.ts";
import { khonsuEnvironment, testPath } from "../run-khonsu.ts";

const [NODES, LIMIT_MIB, ROWS, SHOPS, BATCH_ROWS] = [6, 512, 1_200_000, 10_000, 10_000];
const noteOf = (id: number) => `${id}`.padEnd(480, "abcdefgh"[id % 8]);
const preload = (code: string) => `--import=data:text/javascript,${encodeURIComponent(code)}`;

function* batches(): Generator<RecordBatch> {
  for (let first = 0; first < ROWS; first += BATCH_ROWS) {
    const id = Int32Array.from({ length: BATCH_ROWS }, (_, i) => first + i);
    const note = vectorFromArray(Array.from(id, noteOf), new Utf8());
    yield* new Table({ shop: makeVector(id.map((each) => each % SHOPS)), id: makeVector(id), note }).batches;
  }
}

/** Each node sees the limit as it would in a container. */
async function openCluster(): Promise<ProcessCluster> {
  vi.stubEnv("NODE_OPTIONS", preload(`process.constrainedMemory=()=>${LIMIT_MIB * 2 ** 20}`));
  const cluster = await ProcessCluster.open(NODES, { placement: { shards: 2 * NODES, replicas: 1 } });
  vi.unstubAllEnvs();
  onTestFinished(() => cluster.close());
  return cluster;
}

/** The peak of resident memory in MiB, without the program's files, which the system can evict. */
function peakIn(status: string): number {
  const kibibytes = (name: string) => Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)![1]);
  return (kibibytes("VmHWM") - kibibytes("RssFile")) >> 10;
}

const peakOfNodes = ({ nodes }: ProcessCluster) =>
  Math.max(...nodes.map(({ pid }) => peakIn(readFileSync(`/proc/${pid}/status`, "utf8"))));

/** Runs a command, and prints its time and the peaks of resident memory. */
async function khonsu(cluster: ProcessCluster, ...args: string[]): Promise<void> {
  const report = preload(
    'process.on("exit",()=>console.error(""+process.getBuiltinModule("fs").readFileSync("/proc/self/status")))',
  );
  const command = [
    report,
    testPath("../bin/khonsu.mjs"),
    ...args,
    "--quiet",
    "--address",
    cluster.addresses[0]!,
  ];
  const begun = performance.now();
  const child = spawn(process.execPath, command, {
    env: khonsuEnvironment(),
    stdio: ["ignore", "ignore", "pipe"],
  });
  const [stderr, [status]] = await Promise.all([text(child.stderr), once(child, "close")]);
  expect(status, stderr).toBe(0);
  expect(stderr).toContain(`${ROWS} rows`);
  const [seconds, peak] = [(performance.now() - begun) / 1000, peakIn(stderr)];
  console.log(
    `${args[0]}: ${seconds.toFixed(1)} s, command ${peak} MiB, largest node ${peakOfNodes(cluster)} MiB`,
  );
  expect(peak).toBeLessThan(LIMIT_MIB);
}

async function expectServed({ addresses }: ProcessCluster, changed: string): Promise<void> {
  await using client = await connectCluster({ addresses });
  const [table] = await client.transact((tx) => internalsOf(tx).listTables({ key: "sales" }));
  console.log(`table: ${table!.bytes >> 20} MiB`);
  expect(table!.bytes).toBeGreaterThan(LIMIT_MIB * 2 ** 20);
  expect(await client.transact((tx) => tx.table("sales").count())).toBe(ROWS);
  for (let id = 1; id < ROWS; id += 1201) {
    const row = await client.transact((tx) => tx.table("sales").get([id % SHOPS, id]));
    expect(row!.note).toBe(noteOf(id));
  }
  expect(await client.transact((tx) => tx.table("sales").get([0, 0]))).toMatchObject({ note: changed });
  await client.transact((tx) => tx.table("sales").update([0, 0], { note: "changed" }));
}

test.runIf(process.platform === "linux")(
  "a table larger than each node's memory",
  { timeout: 900_000 },
  async () => {
    using directory = new TemporaryDirectory("khonsu-large-");
    const [input, backup, output] = ["in.arrows", "all.khonsu", "out.arrows"].map((name) =>
      join(directory.path, name),
    );
    await writeBatches(input!, batches());
    const first = await openCluster();
    const definition = ["--primary-key", "shop,id", "--partition-by", "shop", "--partitions", "128"];
    await khonsu(first, "import", input!, "--table", "sales", ...definition);
    await expectServed(first, noteOf(0));
    await khonsu(first, "backup", backup!);
    expect(peakOfNodes(first)).toBeLessThan(LIMIT_MIB);
    await first.close();
    const second = await openCluster();
    await khonsu(second, "restore", backup!);
    await expectServed(second, "changed");
    await khonsu(second, "export", output!, "--prefix", "sales");
    expect(peakOfNodes(second)).toBeLessThan(LIMIT_MIB);
  },
);
