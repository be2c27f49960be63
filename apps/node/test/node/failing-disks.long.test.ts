/** What a node and the commands report when a disk hangs, fills up or returns damaged data. */
import { execFile, execFileSync } from "node:child_process";
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { tableFromArrays } from "apache-arrow";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import { khonsuEnvironment, runKhonsu, testPath } from "../run-khonsu.ts";
import { LocalCluster } from "./local-cluster.ts";

const directory = new TemporaryDirectory("khonsu-disks-");
afterAll(() => directory[Symbol.dispose]());
const isWindows = process.platform === "win32";

async function singleNode(): Promise<LocalCluster> {
  const cluster = await LocalCluster.open(1, { placement: { shards: 1 }, log: { level: "silent" } });
  onTestFinished(() => cluster.close());
  return cluster;
}

function write(cluster: LocalCluster, key: string): Promise<unknown> {
  return cluster.node(1).transact((tx) => tx.write(key, tableFromArrays({ n: Int32Array.of(1) })));
}

/** Runs a command whose files cannot grow beyond `blocks` of 512 bytes, as on a disk that fills up. */
function withFileLimit(blocks: number, output: string, ...args: string[]) {
  const script = `trap '' XFSZ; ulimit -f ${blocks}; exec "$@" > "$0"`;
  const command = [process.execPath, testPath("../bin/khonsu.mjs"), ...args];
  return new Promise<{ status: unknown; stderr: string }>((resolve) => {
    execFile("sh", ["-c", script, output, ...command], { env: khonsuEnvironment() }, (error, _, stderr) =>
      resolve({ status: error?.code ?? 0, stderr }),
    );
  });
}

test.skipIf(isWindows)(
  "a node whose write hangs is not ready, and commits when the disk responds",
  async () => {
    const cluster = await singleNode();
    const pipe = join(directory.path, "pipe");
    execFileSync("mkfifo", [pipe]);
    // Opening a pipe without a writer blocks a thread of the pool that also writes the log.
    const threads = Number(process.env.UV_THREADPOOL_SIZE ?? 4);
    const blocked = Array.from({ length: threads }, () => open(pipe, "r"));
    const writing = write(cluster, "a");
    const status = () => cluster.node(1).status();
    try {
      await expect
        .poll(() => status().problems.join(), { timeout: 20_000 })
        .toMatch(/disk has not ended after/);
      expect(status().shards[0]!.here!.logStalled).toBe(true);
    } finally {
      const writer = openSync(pipe, "r+");
      for (const file of await Promise.all(blocked)) await file.close();
      closeSync(writer);
    }
    await writing;
    expect(status().problems).toEqual([]);
  },
);

test("a damaged entry is named by the status, and by a command that reads the folder", async () => {
  const cluster = await singleNode();
  for (const key of ["before", "the damaged key", "later"]) await write(cluster, key);
  // A restart moves the entries into LevelDB's tables, whose checksums it does not verify.
  await cluster.stop(1);
  await (await cluster.start(1)).ready();
  await cluster.stop(1);
  const folder = cluster.configs[0]!.data;
  const logs = join(folder, "consensus");
  for (const name of readdirSync(logs).filter((each) => each.endsWith(".ldb"))) {
    const text = readFileSync(join(logs, name), "latin1");
    writeFileSync(join(logs, name), text.replaceAll("the damaged key", "the dAmaged key"), "latin1");
  }
  const { status, stdout, stderr } = await runKhonsu("scan", "--keys", "--dir", folder);
  expect(status).toBe(1);
  expect(stderr).toMatch(/the log of shard 0 is damaged at entry \d+\. ALL ITS LATER CHANGES ARE MISSING/);
  expect(stdout).toContain("before");
  expect(await runKhonsu("backup", `${folder}.khonsu`, "--dir", folder)).toMatchObject({ status: 1 });
  const node = await cluster.start(1);
  await expect
    .poll(() => node.status().problems.join(), { timeout: 20_000 })
    .toMatch(/shard 0 is damaged at/);
});

test("a node commits and reports its status when it cannot open a file to measure its memory", async () => {
  const cluster = await singleNode();
  const fail = (): never => {
    throw Object.assign(new Error("too many open files"), { code: "EMFILE" });
  };
  const spy = Object.assign(vi.spyOn(process, "memoryUsage").mockImplementation(fail), { rss: fail });
  onTestFinished(() => spy.mockRestore());
  const large = tableFromArrays({ n: new Int32Array(2 ** 19) });
  await cluster.node(1).transact((tx) => tx.write("large", large));
  expect(cluster.node(1).status().ready).toBe(true);
});

test.skipIf(isWindows)(
  "output that fits only in part is an error, and an export can be repeated",
  async () => {
    const cluster = await singleNode();
    const address = ["--address", cluster.node(1).address];
    const input = `n\n${Array.from({ length: 500 }, (_, n) => `${n}\n`).join("")}`;
    await quickKhonsu({ input }, "put", "t", "-", ...address);
    const [output, exported] = [join(directory.path, "t.csv"), join(directory.path, "export")];
    const cut = await withFileLimit(1, output, "get", "t", ...address);
    expect(cut).toMatchObject({ status: 1, stderr: expect.stringContaining("KHONSU_FILE_FAILED") });
    const exporting = ["export", exported, "--split", "--prefix", "t", ...address];
    expect((await withFileLimit(0, output, ...exporting)).stderr).toContain("KHONSU_FILE_FAILED");
    expect((await runKhonsu(...exporting)).status).toBe(0);
  },
);
