/**
 * `khonsu start`: where it keeps its files, and its messages if it is run twice or with a folder of another
 * program.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { homeFolder } from "../src/home/home.ts";
import { addressesHere, announce, runningNodes } from "../src/home/running-nodes.ts";
import { loadConfig } from "../src/node/config/load.ts";
import { openChosenNode, type StartChoice } from "../src/start/choose-node.ts";
import { CONFIG_FILE, createNode, moveNode, nodeIn } from "../src/start/node-folder.ts";
import { survival, welcome } from "../src/start/welcome.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { sampleStatus } from "./page/sample-status.ts";

const directory = new TemporaryDirectory("khonsu-start-");
afterAll(() => directory[Symbol.dispose]());
const place = (name: string) => join(directory.path, name);

const ANY: StartChoice = { data: undefined, join: undefined, host: undefined, port: undefined, settings: [] };

test("the home folder follows the system's convention, unless another one is named", () => {
  expect(homeFolder({ XDG_DATA_HOME: "/data" }, "linux")).toBe("/data/khonsu");
  expect(homeFolder({ XDG_DATA_HOME: "data" }, "linux")).toMatch(/\/\.local\/share\/khonsu$/);
  expect(homeFolder({}, "darwin")).toMatch(/Library\/Application Support\/khonsu$/);
  expect(homeFolder({ KHONSU_HOME: "/here", XDG_DATA_HOME: "/data" }, "linux")).toBe("/here");
  vi.stubEnv("HOME", "");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(() => homeFolder({}, "linux")).toThrow("KHONSU_HOME");
});

test("a running node is not started again, and another port is used if its own is not free", async () => {
  const data = place("one");
  const first = await openChosenNode({ ...ANY, data });
  const again = openChosenNode({ ...ANY, data });
  await expect(again).rejects.toMatchObject({
    code: "KHONSU_STORAGE_LOCKED",
    message: expect.stringMatching(/Node 1 is already running.*start --join/),
  });
  const other = await openChosenNode({ ...ANY, data: place("other") });
  expect(other.node.address).not.toBe(first.node.address);
  // Each node uses its previous port again, also with `khonsu serve --config`.
  const config = await loadConfig({ file: join(place("other"), CONFIG_FILE) });
  expect(`${config.listen.host}:${config.listen.port}`).toBe(other.node.address);
  expect(config.data).toBe(place("other"));
  await Promise.all([first.node.stop(), other.node.stop()]);
});

test("a folder with other contents is not changed", async () => {
  mkdirSync(place("photos"));
  writeFileSync(join(place("photos"), "cat.jpg"), "");
  await expect(openChosenNode({ ...ANY, data: place("photos") })).rejects.toMatchObject({
    code: "KHONSU_CONFIG_INVALID",
    message: expect.stringContaining("holds something other"),
  });
  // This is the only file that an interrupted start leaves.
  mkdirSync(place("early"));
  writeFileSync(join(place("early"), `${CONFIG_FILE}.new`), "no");
  expect(await nodeIn(place("early"))).toBeUndefined();
});

test("manual edits of a node's configuration are kept when it moves", async () => {
  const folder = place("written");
  const listen = { host: "127.0.0.1", port: 1 };
  await createNode(folder, { node: 3, cluster: "c", ...listen, join: ["1@a:1"], guards: {} });
  const file = join(folder, CONFIG_FILE);
  writeFileSync(file, `${await readFile(file, "utf8")}# Ours.\ntokens: tokens.json\n`);
  await moveNode(folder, "::1", 2);
  const text = await readFile(file, "utf8");
  expect(text).toContain("# Ours.\ntokens: tokens.json\n");
  expect(await loadConfig({ file })).toMatchObject({
    node: 3,
    listen: { host: "::1", port: 2 },
    join: ["1@a:1"],
  });
});

test("a node whose configuration has CR as line ends can move", async () => {
  const folder = place("line-ends");
  await createNode(folder, { node: 3, cluster: "c", host: "::1", port: 1, join: ["1@a:1"], guards: {} });
  const file = join(folder, CONFIG_FILE);
  writeFileSync(file, (await readFile(file, "utf8")).replaceAll("\n", "\r"));
  expect(await nodeIn(folder)).toMatchObject({ node: 3 });
  await moveNode(folder, "::1", 2);
  expect(await loadConfig({ file })).toMatchObject({ node: 3, listen: { port: 2 } });
});

test("commands use one cluster, preferring that of the home folder, and ignore nodes that have ended", () => {
  const home = place("home");
  const running = join(home, "running");
  mkdirSync(running, { recursive: true });
  const record = (name: string, parts: object) =>
    writeFileSync(
      join(running, `${name}.json`),
      JSON.stringify({
        pid: process.pid,
        node: 1,
        clusterId: "a",
        startedAt: 1,
        data: "/elsewhere",
        ...parts,
      }),
    );
  expect(addressesHere(home)).toEqual([]);
  record("dead", { pid: 2 ** 30, address: "dead:1", data: join(home, "node-1") });
  writeFileSync(join(running, "half.json"), '{"pid":');
  expect(addressesHere(home)).toEqual([]);
  record("elsewhere", { address: "elsewhere:1" });
  expect(addressesHere(home)).toEqual(["elsewhere:1"]);
  record("first", { address: "first:1", clusterId: "b", startedAt: 2, data: join(home, "node-1") });
  record("second", { address: "second:1", clusterId: "b", startedAt: 3, data: "/elsewhere/2" });
  expect(addressesHere(home)).toEqual(["first:1", "second:1"]);
  expect(runningNodes(home)).toHaveLength(3);
});

test.runIf(process.platform === "linux")("a record is ignored if another process has got its id", () => {
  using home = new TemporaryDirectory("khonsu-start-");
  announce({ node: 1, address: "dead:1", clusterId: "a", data: "/data", startedAt: 1 }, home.path);
  const [record] = runningNodes(home.path);
  expect(record?.pid).toBe(process.pid);
  const file = join(home.path, "running", `${process.pid}.json`);
  writeFileSync(file, JSON.stringify({ ...record, pid: process.ppid }));
  expect(addressesHere(home.path)).toEqual([]);
});

test("it reports the tolerated failures with one, two, three and more nodes", () => {
  const status = sampleStatus(3);
  const [member] = status.members;
  const withNodes = (count: number) =>
    survival({
      ...status,
      members: Array.from({ length: count }, () => ({ ...member!, state: "active" as const })),
      placement: { ...status.placement, replicationFactor: 3 },
    });
  expect(withNodes(1)).toContain("not the loss of this disk");
  expect(withNodes(2)).toContain("both nodes must run");
  expect(withNodes(3)).toContain("any one node may fail");
  expect(withNodes(5)).toContain("3 copies on 5 nodes: any one node may fail");
  const listen = { host: "10.0.0.1", port: 50_052 };
  const parts = {
    command: "khonsu",
    status,
    folder: "/f",
    isFound: false,
    secret: undefined,
    config: { listen },
  };
  expect(welcome(parts)).toContain(`khonsu status --address ${status.address}`);
  expect(welcome(parts)).toContain("can read, write and join");
});
