/** AP-32, and the errors of modules, in the command: it has another copy of `@khonsu/app` than the app. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { ServerProcess } from "../../src/launcher/server-process.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { testPath } from "../run-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-modules-");
const pathOf = (name: string) => join(directory.path, name);
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000 });
const HANG = "await new Promise(() => {});";
let node: ServerProcess;
let address: string;

/** The version reports when it begins and ends. */
function save(name: string, rest = "", { before = "", migrations = "" } = {}): void {
  const source = `
    import { app } from ${JSON.stringify(import.meta.resolve("@khonsu/app"))};
    console.error("${name} begins"); ${before}
    const { define, signal } = app({ tables: {}, migrations: [${migrations}] });
    signal.addEventListener("abort", () => console.error("${name} ends"));
    ${rest}
    export default define({});`;
  writeFileSync(pathOf("app.mts"), source);
}

function deploy(...args: Parameters<typeof save>): void {
  save(...args);
  node.signal("SIGUSR2");
}

const logs = (text: string) => eventually(() => expect(node.log).toContain(text));
const status = async () => (await fetch(`http://${address}/status.json`)).json();
const warns = (...texts: string[]) =>
  eventually(async () =>
    expect((await status()).warnings).toEqual(texts.map((text) => expect.stringContaining(text))),
  );

beforeAll(async () => {
  address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const config = { node: 1, cluster: "modules", data: "data", bootstrap: [{ node: 1, address }] };
  writeFileSync(pathOf("node.json"), JSON.stringify({ ...config, app: { module: "app.mts" } }));
  save("first", HANG);
  const command = [testPath("../bin/khonsu.mjs"), "serve", "--config", pathOf("node.json")];
  node = new ServerProcess([process.execPath, ...command]);
  const serving = node.start(address);
  await warns("its module is loading");
  deploy("second");
  expect(await serving, node.log).toBe(true);
});

afterAll(async () => {
  await node.end("SIGKILL");
  directory[Symbol.dispose]();
});

test.each<[name: string, file: string, source: string, position: string]>([
  ["JavaScript", "part.mjs", "\nconst a = {;", "2: Unexpected token ';'"],
  ["the types", "part.mts", "\n\nlet a: = 1;", "3: "],
  ["TypeScript without its types", "twice.mts", "let a: number;\nlet a;", "2: Identifier 'a' has already"],
  ["CommonJS", "part.cjs", "const a = {;", "1: Unexpected token ';'"],
  ["an import", "import.mjs", '\nimport { no } from "node:fs";', "2: The requested module"],
])("a syntax error in %s shows its file and line, in a short entry", async (_, file, source, position) => {
  writeFileSync(pathOf(file), source);
  deploy("invalid", `import "./${file}";`);
  await warns(`${pathOf(file)}:${position}`);
  await logs(`${pathOf(file)}:${position}`);
  const entry = node.log.split("\n").findLast((line) => line.includes("was not reloaded"))!;
  expect(entry.replaceAll(directory.path, "").length).toBeLessThan(600);
});

test("the signal of a version is aborted when it is superseded, refused or replaced, or the node ends", async () => {
  await logs("first ends");
  deploy("throwing", 'throw new Error("no key");');
  await logs("throwing ends");
  await warns("app.mts:6: no key");
  deploy("migrating", "", { migrations: '{ name: "m", run: () => JSON.parse("") }' });
  await logs("migrating ends");

  deploy("late", "", { before: "await new Promise((resolve) => (globalThis.resume = resolve));" });
  await logs("late begins");
  expect(node.log).not.toContain("second ends");
  deploy("last", "globalThis.resume();");
  await logs("late ends");
  await logs("second ends");
  await warns();
  expect(node.log).not.toContain("last ends");
  expect(await node.end("SIGTERM")).toBe(0);
  await logs("last ends");
});
