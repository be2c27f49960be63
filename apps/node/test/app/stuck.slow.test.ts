/** AP-27 to AP-29: no function stops a node. Only the command has a watchdog, so this runs it. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type CallError, connectApp } from "@khonsu/app/client";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { ServerProcess } from "../../src/launcher/server-process.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { testPath } from "../run-khonsu.ts";
import type stuckApp from "./stuck-app.ts";
import { STUCK, THROWING } from "./stuck-app.ts";

const directory = new TemporaryDirectory("khonsu-stuck-");
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000 });
const clients: { close(): void }[] = [];
const file = join(directory.path, "node.json");
let node: ServerProcess;
let address: string;

function connect() {
  const api = connectApp<typeof stuckApp>({ addresses: [address], timeoutMs: 40_000 });
  clients.push(api);
  return api;
}

const codeOf = (call: Promise<unknown>) => call.catch((error) => error.code);
const lastEntry = (message: string) =>
  JSON.parse(node.log.split("\n").findLast((line) => line.includes(message)) ?? "{}");

async function startNode(...flags: string[]) {
  const serve = [testPath("../bin/khonsu.mjs"), "serve", "--config", file];
  node = new ServerProcess([process.execPath, ...flags, ...serve]);
  expect(await node.start(address), node.log).toBe(true);
}

beforeAll(async () => {
  address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const app = { module: testPath("app/stuck-app.ts"), timeoutMs: 5000, blockingMs: 500 };
  const config = { node: 1, cluster: "stuck", data: "data", bootstrap: [{ node: 1, address }], app };
  writeFileSync(file, JSON.stringify(config));
  await startNode();
});

afterAll(async () => {
  for (const client of clients) client.close();
  await node.end("SIGKILL");
  directory[Symbol.dispose]();
});

test.each(Object.keys(STUCK))("%s ends with a timeout, and each other call is applied once", async (kind) => {
  const [api, others] = [connect(), [connect(), connect()]];
  const shown: unknown[] = [];
  others[0]!.count.subscribe(kind, ({ data }) => shown.push(data));
  let [isOver, count] = [false, 0];
  const busy = others.map(async (other) => {
    for (; !isOver; count++) await other.add(kind);
  });
  const calls = [api.add(`${kind} batch`), codeOf(api.stuck(kind)), api.add(`${kind} batch`)];
  const results = await Promise.all(calls);
  isOver = true;
  await Promise.all(busy);
  expect(results, node.log).toEqual([1, "KHONSU_TIMEOUT", 2]);
  expect([await api.count(kind), await api.count("stuck")]).toEqual([count, 0]);
  await eventually(() => expect(shown.at(-1)).toBe(count));
});

test("the log names the function and the line, and the call does not run again", async () => {
  const headers = { "content-type": "application/json", "khonsu-call-id": `${Date.now()}-0123456789abcdef` };
  const before = await connect().loopCount();
  for (const [name, body] of [
    ["stuck", '"loop"'],
    ["stuckQuery", ""],
  ])
    for (const _ of [1, 2])
      expect(
        (await fetch(`http://${address}/app/${name}`, { method: "POST", headers, body: body! })).status,
      ).toBe(504);
  expect([await connect().loopCount(), lastEntry("nothing awaits")]).toEqual([before + 2, {}]);
  expect(lastEntry("stuck code")).toMatchObject({
    function: "stuckQuery",
    at: expect.stringMatching(/^loop .*stuck-app\.ts:16\)$/),
  });
});

test("a stuck subscription ends with a timeout, and does not stall the node when it is sent again", async () => {
  const api = connect();
  const before = await api.loopCount();
  for (const each of [api, connect()]) {
    const error = await new Promise((resolve) =>
      each.stuckQuery.subscribe(undefined, ({ error }) => error && resolve(error)),
    );
    expect((error as CallError).code).toBe("KHONSU_TIMEOUT");
  }
  expect(await api.loopCount()).toBe(before + 1);
});

test("a stuck validator fails its call, and a stuck commit hook fails none", async () => {
  const api = connect();
  expect(await codeOf(api.stuckValidator(`${"a".repeat(60)}!`))).toBe("KHONSU_TIMEOUT");
  await api.stuckHook();
  await eventually(() => expect(lastEntry("a commit hook has failed").function).toBe("stuckHook"));
  expect(await api.add("after the hook")).toBe(1);
});

test.each(Object.keys(THROWING))(
  "an uncaught exception of a %s is logged with its function",
  async (kind) => {
    const [api, before] = [connect(), lastEntry("has thrown").time];
    await api.throwing(kind);
    await eventually(() => expect(lastEntry("has thrown").time).not.toBe(before));
    expect([await api.add(kind), lastEntry("has thrown").function]).toEqual([1, "throwing"]);
  },
);

test("a process that was stopped has no stuck function", async () => {
  const [api, before] = [connect(), lastEntry("stuck code").time];
  await api.add("stopped");
  node.signal("SIGSTOP");
  const call = api.add("stopped");
  await sleep(1200);
  node.signal("SIGCONT");
  expect([await call, lastEntry("stuck code").time]).toEqual([2, before]);
});

test("a timer of the app that is stuck makes the node exit, so that a supervisor can restart it", async () => {
  await connect().stuckTimer();
  await eventually(() => expect(node.isRunning).toBe(false));
  expect([await node.end("SIGKILL"), lastEntry("the node exits").function]).toEqual([1, "stuckTimer"]);
});

test.each(["--no-async-context-frame", "--no_async_context_frame"])(
  "with %s, stuck functions still end and exceptions are logged",
  async (flag) => {
    await node.end("SIGKILL");
    await startNode(flag);
    const api = connect();
    for (const kind of ["atOnce", "afterRead", "afterTimer"])
      expect(await codeOf(api.stuck(kind)), node.log).toBe("KHONSU_TIMEOUT");
    await api.throwing("timer");
    await eventually(() => expect(lastEntry("has thrown")).toHaveProperty("time"));
    expect([await api.add(flag), await api.count("stuck"), node.isRunning]).toEqual([1, 0, true]);
  },
);
