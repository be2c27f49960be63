/** The command on machines unlike ours: files from Windows, and folders that are missing or closed. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { symlinkSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { readScript } from "../src/client/script/read-script.ts";
import { freePorts } from "../src/launcher/free-ports.ts";
import { loadConfig } from "../src/node/config/load.ts";
import { startNode } from "../src/server/start-node.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { khonsuEnvironment, runKhonsu, runKhonsuWith, testPath } from "./run-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-surroundings-");
afterAll(() => directory[Symbol.dispose]());
const pathOf = (name: string) => join(directory.path, name);
/** A link to itself, which even root cannot open. */
const closed = pathOf("closed");
const store = pathOf("store");

beforeAll(async () => {
  symlinkSync(closed, closed);
  writeFileSync(pathOf("rows.csv"), "id\n1\n");
  expect(await runKhonsu("put", "k", pathOf("rows.csv"), "--dir", store)).toMatchObject({ status: 0 });
});

test.each([
  ["the store", ["get", "k", "--dir", closed], {}],
  ["a backup", ["backup", join(closed, "backup"), "--dir", store], {}],
  ["temporary files", ["export", "-", "--dir", store], { TMPDIR: closed }],
])("a closed folder for %s is named as the cause", async (_, args, env) => {
  const { status, stderr } = await runKhonsuWith({ env }, ...args);
  expect(stderr).toMatch(/^khonsu: KHONSU_FILE_FAILED: .*ELOOP.*closed/m);
  expect(status).toBe(1);
});

test("a node with its own folder runs without a usable home folder, and stops gracefully", async () => {
  const args = ["start", "--data", pathOf("node"), "--port", `${(await freePorts(1))[0]}`];
  const env = { ...khonsuEnvironment(), KHONSU_HOME: closed };
  const child = spawn(process.execPath, [testPath("../bin/khonsu.mjs"), ...args], { env, timeout: 60_000 });
  const ended = Promise.all([text(child.stderr), once(child, "close")]);
  for await (const line of createInterface({ input: child.stdout }))
    if (line.includes("--address") && !child.killed) child.kill("SIGTERM");
  const [stderr, [status]] = await ended;
  expect(stderr).toMatch(/^khonsu: Commands need --address to find this node.*KHONSU_HOME/m);
  expect(status).toBe(0);
}, 90_000);

test.skipIf(process.platform === "win32")(
  "without HOME, compiled code is cached in the account's home",
  () => {
    const printing = `process.getBuiltinModule("module").enableCompileCache = (folder) => {
    process.getBuiltinModule("fs").writeSync(1, folder);
    process.exit();
  };`;
    const args = [
      `--import=data:text/javascript,${encodeURIComponent(printing)}`,
      testPath("../bin/khonsu.mjs"),
    ];
    const folder = execFileSync(process.execPath, [...args, "--version"], { env: {}, encoding: "utf8" });
    expect(folder).toBe(join(userInfo().homedir, ".cache/khonsu"));
  },
);

test("waiting until a node is ready does not measure the machine", async () => {
  const bootstrap = [{ node: 1, address: `127.0.0.1:${(await freePorts(1))[0]}` }];
  const config = { node: 1, cluster: "ready", data: pathOf("ready"), bootstrap };
  await using node = await startNode({ ...config, log: { level: "error" } });
  await node.ready();
  using rss = vi.spyOn(process.memoryUsage, "rss");
  const ready = node.ready();
  expect(rss).not.toHaveBeenCalled();
  expect(node.status().ready).toBe(true);
  expect(rss).toHaveBeenCalled();
  await ready;
});

test("a script that is not UTF-8 is refused", async () => {
  writeFileSync(pathOf("latin.txt"), 'put people [{"name": "J\xfcrgen"}]\n', "latin1");
  await expect(readScript(pathOf("latin.txt"))).rejects.toThrow("is not UTF-8");
});

test("a configuration and a script may be UTF-16, as Windows PowerShell writes them", async () => {
  const write = (name: string, content: string) => {
    writeFileSync(pathOf(name), `\ufeff${content}`, "utf16le");
    return pathOf(name);
  };
  const file = write("node.yaml", "node: 7\r\ncluster: wide\r\ndata: .\r\njoin: [1@a:1]\r\n");
  expect(await loadConfig({ file })).toMatchObject({ node: 7, cluster: "wide" });
  const script = write("script.txt", "get k\r\n");
  expect(await runKhonsu("txn", script, "--dir", store)).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('"id":1'),
  });
});
