/** `khonsu start --app`, `serve --app` and `call`, as users run them. The bundle has a second core. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AppFunction } from "@khonsu/app";
import { connectApp } from "@khonsu/app/client";
import { afterAll, expect, test, vi } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { ServerProcess } from "../../src/launcher/server-process.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import { runKhonsu, testPath } from "../run-khonsu.ts";
import type tickets from "./tickets.ts";
import { USERS, userToken, writeUserKey } from "./users.ts";

const ADMIN = "a".repeat(20);
const directory = new TemporaryDirectory("khonsu-app-");
const inDirectory = (name: string) => join(directory.path, name);
vi.stubEnv("KHONSU_HOME", inDirectory("home"));
afterAll(() => directory[Symbol.dispose]());

async function startOf(data: string, ...flags: string[]) {
  const [port] = await freePorts(1);
  const args = ["start", "--data", inDirectory(data), "--port", `${port}`, ...flags];
  const node = new ServerProcess([process.execPath, testPath("../bin/khonsu.mjs"), ...args]);
  const serve = async () => expect(await node.start(" serves at "), node.log).toBe(true);
  await serve();
  const end = async () => void (await node.end("SIGKILL"));
  return { node, serve, address: `127.0.0.1:${port}`, [Symbol.asyncDispose]: end };
}

test("a node runs a TypeScript module, and keeps its outcomes and migrations when it is killed", async () => {
  writeFileSync(inDirectory("tokens.json"), JSON.stringify({ tokens: [{ name: "admin", token: ADMIN }] }));
  const users = Object.entries({ ...USERS, keyFile: writeUserKey(directory.path) });
  const settings = ["pages=clients", ...users.map(([name, value]) => `users.${name}=${value}`)];
  await using started = await startOf(
    "tickets",
    ...["--app", testPath("app/tickets.ts"), "--tokens", inDirectory("tokens.json")],
    ...settings.flatMap((setting) => ["--set", setting]),
  );
  const { address, node, serve } = started;
  const token = await userToken("ann");
  const call = (as: string, ...args: string[]) =>
    quickKhonsu({ env: { KHONSU_TOKEN: as }, input: '"é"' }, "call", ...args, "--address", address);

  expect(await call(token, "book", '{"show":"gala"}')).toMatchObject({ status: 0, stdout: "1000\n" });
  expect((await call(token, "myTickets")).stdout).toContain('"seat":{"$bigint":"1000"}');
  expect((await call(token, "echo", "-")).stdout).toBe('"é"\n');
  expect(await call(ADMIN, "addShow", '{"name":"b","left":1}')).toEqual({
    status: 0,
    stdout: "",
    stderr: "",
  });
  expect(await call(token, "book", '{"show":"none"}')).toMatchObject({
    status: 1,
    stderr: 'khonsu: SOLD_OUT: No seats are left {"show":"none"}\n',
  });
  expect((await call(token, "book", "{}")).stderr).toContain(
    "KHONSU_INVALID_ARGUMENTS: Cannot call book: show:",
  );
  expect((await connectApp<typeof tickets>({ addresses: [address] }).allShows())?.numRows).toBe(2);

  expect((await call(ADMIN, "myTickets", "--as", "ann")).stdout).toContain('"owner":"ann"');
  expect((await call(ADMIN, "claims", "--as", "zoë", "--claims", '{"role":"é"}')).stdout).toBe(
    `{"role":"é","iss":"${USERS.issuer}","sub":"zoë"}\n`,
  );
  expect((await call(ADMIN, "claims", "--claims", "{}")).stderr).toContain("--claims needs --as");

  const { stderr } = await call(token, "broken");
  expect(stderr).not.toContain("private");
  const id = /under (\w+)/.exec(stderr)![1];
  await vi.waitFor(() => expect(node.log).toMatch(new RegExp(`"id":"${id}".*a private detail`)));
  await vi.waitFor(() => expect(node.log).toContain("forgotten"));

  const headers = {
    "content-type": "application/json",
    authorization: `Bearer ${token}`,
    "khonsu-call-id": `${Date.now()}-0123456789abcdef`,
  };
  const book = async () =>
    (await fetch(`http://${address}/app/book`, { method: "POST", headers, body: '{"show":"gala"}' })).json();
  expect(await book()).toEqual({ result: 999 });
  await node.end("SIGKILL");
  await serve();
  expect(await book()).toEqual({ result: 999 });
  expect((await call(token, "book", '{"show":"gala"}')).stdout).toBe("998\n");
  expect(await node.end("SIGTERM")).toBe(0);
});

test("a node reloads its app when a file is saved and on a signal, and keeps it if the new one fails", async () => {
  const save = (name: string, source: string) => writeFileSync(inDirectory(name), source);
  const appWith = (migration: string) => `
    import { app } from ${JSON.stringify(import.meta.resolve("@khonsu/app"))};
    import { word } from "./word.mts";
    const { query, define } = app({ tables: {}, migrations: [${migration}] });
    export default define({ word: query({ access: "public", run: () => word }) });`;
  save("word.mts", 'export const word: string = "one";');
  save("words.mts", appWith(""));
  await using started = await startOf("words", "--app", inDirectory("words.mts"), "--watch");
  const { address, node } = started;
  const api = connectApp<{ functions: { word: AppFunction<undefined, string, "query"> } }>({
    addresses: [address],
  });
  const version = async () => (await (await fetch(`http://${address}/status.json`)).json()).appVersion;
  const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000 });
  const first = await version();
  expect([await api.word(), first]).toEqual(["one", expect.stringMatching(/^\w{12}$/)]);

  const words: unknown[] = [];
  api.word.subscribe(undefined, ({ data }) => words.push(data));
  await eventually(() => expect(words).toEqual(["one"]));
  save("word.mts", 'export const word: string = "two";');
  await eventually(() => expect(words).toEqual(["one", "two"]));
  await eventually(async () => expect(await api.word()).toBe("two"));
  const second = await version();
  expect(second).not.toBe(first);

  const failures = () => node.log.split("was not reloaded").length - 1;
  for (const source of ["export default {;", appWith('{ name: "m", run: () => JSON.parse("") }')]) {
    const before = failures();
    save("words.mts", source);
    await eventually(() => expect(failures()).toBeGreaterThan(before));
  }
  expect(node.log).toContain(`${inDirectory("words.mts")}:1: `);
  expect(node.log).toContain("\nexport default {;\n");
  const status = await quickKhonsu({}, "status", "--address", address);
  expect(status.stdout).toMatch(/warns: the last deployment of the app was refused: .*words.mts:4: .*JSON/);
  const before = failures();
  node.signal("SIGUSR2");
  await eventually(() => expect(failures()).toBeGreaterThan(before));
  expect([await api.word(), await version()]).toEqual(["two", second]);
  api.close();
});

test.each([
  ["export default 1;", "its default export must be"],
  ["\nconst a = {;", "broken.mjs:2: Unexpected token ';'\nconst a = \\{;\n {11}\\^"],
  ['throw new Error("at the top");', "at the top"],
  [
    'export default { tables: {}, functions: {}, migrations: [{ name: "m", run: () => JSON.parse("") }] };',
    "or run its migrations",
  ],
])("a node whose app is broken ends with the reason: %s", async (source, reason) => {
  writeFileSync(inDirectory("broken.mjs"), source);
  const bootstrap = [{ node: 1, address: `127.0.0.1:${(await freePorts(1))[0]}` }];
  const config = { node: 1, cluster: "broken", data: `data-${source.length}`, bootstrap };
  writeFileSync(inDirectory("broken.json"), JSON.stringify(config));
  const flags = ["--config", inDirectory("broken.json"), "--app", inDirectory("broken.mjs")];
  const { status, stderr } = await runKhonsu("serve", ...flags);
  expect([status, stderr]).toEqual([
    1,
    expect.stringMatching(new RegExp(`KHONSU_APP_FAILED.*${reason}`, "s")),
  ]);
});
