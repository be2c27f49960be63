/**
 * CL-16: the tokens that `khonsu start` creates and passes on, and the privacy of its files. Every node
 * listens on loopback, and is merely told that its host has another address.
 */
import dns from "node:dns/promises";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { tokenHere } from "../../src/home/node-token.ts";
import { announceNode } from "../../src/home/running-nodes.ts";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { openChosenNode, type StartChoice } from "../../src/start/choose-node.ts";
import { CONFIG_FILE } from "../../src/start/node-folder.ts";
import type { OpenedNode } from "../../src/start/open-node.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { runKhonsuWith } from "../run-khonsu.ts";

let directory: TemporaryDirectory;
const place = (...names: string[]) => join(directory.path, ...names);
const running: OpenedNode[] = [];
const stopAll = () => Promise.all(running.splice(0).map(({ node }) => node.stop({ force: true })));

beforeEach(() => {
  directory = new TemporaryDirectory("khonsu-started-");
  vi.stubEnv("KHONSU_HOME", place("home"));
});
afterEach(async () => {
  await stopAll();
  vi.unstubAllEnvs();
  directory[Symbol.dispose]();
});

async function start(choice: Partial<StartChoice>, { isExposed = false } = {}): Promise<OpenedNode> {
  const lookup = vi.spyOn(dns, "lookup");
  if (isExposed) lookup.mockResolvedValue({ address: "192.0.2.1", family: 4 });
  syncBuiltinESMExports();
  const [port] = await freePorts(1);
  const any = { data: undefined, join: undefined, host: undefined, port, settings: [] };
  const opened = await openChosenNode({ ...any, ...choice }).finally(() => {
    lookup.mockRestore();
    syncBuiltinESMExports();
  });
  running.push(opened);
  await opened.node.ready();
  announceNode(opened);
  return opened;
}

async function statusOf({ node }: OpenedNode, token?: string, path = "/status.json"): Promise<number> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return (await fetch(`http://${node.address}${path}`, { headers })).status;
}

const tokenOf = ({ folder }: OpenedNode) => readFileSync(join(folder, "client.token"), "utf8").trim();

test("a node that becomes reachable gets a token, keeps it, and shows strangers nothing", async () => {
  expect(await statusOf(await start({}))).toBe(200);
  await stopAll();
  const token = tokenOf(await start({}, { isExposed: true }));
  await stopAll();
  const again = await start({});
  for (const path of ["/", "/status.json", "/cluster.json", "/metrics", "/data/tables.json"])
    expect([path, await statusOf(again, undefined, path), await statusOf(again, token, path)]).toEqual([
      path,
      401,
      200,
    ]);
});

test("commands find the token, and send it to no other address", async () => {
  const first = await start({}, { isExposed: true });
  const { address } = first.node;
  const env = { KHONSU_HOME: place("home") };
  expect(await runKhonsuWith({ env }, "status", "--address", address)).toMatchObject({ status: 0 });
  expect(tokenHere([address])).toBe(tokenOf(first));
  expect(tokenHere([address, "db.example:50052"])).toBeUndefined();
});

test("nodes that join accept the cluster's token, which only those on the same machine learn", async () => {
  const first = await start({}, { isExposed: true });
  const token = tokenOf(first);
  const near = await start({ join: true });
  expect([tokenOf(near), near.config.tokens]).toEqual([token, join(near.folder, "tokens.json")]);
  vi.stubEnv("KHONSU_HOME", place("elsewhere"));
  const far = await start({ join: first.node.address, settings: [`secret=${first.secret!.texts[0]}`] });
  expect(existsSync(join(far.folder, "client.token"))).toBe(false);
  for (const node of [near, far])
    expect([await statusOf(node), await statusOf(node, token)]).toEqual([401, 200]);
});

test("the default `pages: public` that 0.5.0 has saved is dropped, and a later choice is kept", async () => {
  const data = place("old");
  const [port] = await freePorts(1);
  mkdirSync(data);
  writeFileSync(place("empty.json"), "");
  writeFileSync(
    join(data, CONFIG_FILE),
    `# Made by khonsu start. The same node runs with khonsu serve --config and the path of this file.

node: 1
cluster: local
data: .
bootstrap:
  - node: 1
    address: 127.0.0.1:${port}
listen:
  host: 127.0.0.1
  port: ${port}
pages: public
tokens: ../empty.json
log:
  level: warn
`,
  );
  expect(await statusOf(await start({ data }))).toBe(401);
  await stopAll();
  writeFileSync(join(data, CONFIG_FILE), "pages: public\n", { flag: "a" });
  expect(await statusOf(await start({ data }))).toBe(200);
});

test.skipIf(process.platform === "win32")(
  "no other account can read a node's files or its backup",
  async () => {
    mkdirSync(place("home"), { mode: 0o755 });
    const { folder, node } = await start({}, { isExposed: true });
    const env = { KHONSU_HOME: place("home") };
    await runKhonsuWith({ env }, "backup", place("all.khonsu"), "--address", node.address);
    const paths = [
      place("home"),
      place("all.khonsu"),
      folder,
      ...readdirSync(folder).map((name) => join(folder, name)),
    ];
    expect(paths.filter((path) => (statSync(path).mode & 0o077) !== 0)).toEqual([]);
  },
);
