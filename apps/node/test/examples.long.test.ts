/**
 * Runs the examples of `--help` in order, in one folder. They find the nodes that `khonsu start` runs there
 * without options. Each example ends with status 0. An example that runs until it is interrupted must print
 * something first.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { HELP } from "../src/help.ts";
import { runningNodes } from "../src/home/running-nodes.ts";
import { freePorts } from "../src/launcher/free-ports.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { khonsuEnvironment, testPath } from "./run-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-examples-");
const examples = Object.values(HELP).flatMap(({ examples }) => examples);
/** These commands run until they are interrupted. */
const LASTING = /^khonsu (start|serve|watch)/;
/** The functions that stop the running commands and wait for their end. */
const ends: (() => Promise<unknown>)[] = [];

function run(example: string) {
  const shell = `khonsu() { exec "${process.execPath}" "${testPath("../bin/khonsu.mjs")}" "$@"; }\n${example}`;
  const env = { ...khonsuEnvironment(), KHONSU_HOME: join(directory.path, "home") };
  return spawn("sh", ["-c", shell], { cwd: directory.path, env, stdio: ["ignore", "pipe", "pipe"] });
}

beforeAll(async () => {
  const [port] = await freePorts(1);
  const bootstrap = [{ node: 1, address: `127.0.0.1:${port}` }];
  const files = {
    "accounts.csv": "id,name\n1,Ada\n",
    "app.ts": `export { default } from ${JSON.stringify(testPath("app/greeter.ts"))};`,
    "flights.csv": "city,delay\nBasel,3\nOslo,-2\n",
    "khonsu.config.yaml": JSON.stringify({ node: 1, cluster: "served", data: "served", bootstrap }),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory.path, name), text);
});
afterAll(async () => {
  await Promise.all(ends.map((end) => end()));
  directory[Symbol.dispose]();
});

test.each(examples)("%s", async (example) => {
  const child = run(example.replace("127.0.0.1:50053", () => secondNode()));
  const closed = once(child, "close");
  let errors = "";
  child.stderr.on("data", (text) => {
    errors += text;
  });
  if (!LASTING.test(example)) {
    child.stdout.resume();
    expect([await closed, errors]).toEqual([[0, null], expect.any(String)]);
    return;
  }
  ends.push(() => {
    child.kill("SIGKILL");
    return closed;
  });
  const shows = once(child.stdout, "data");
  // A watch prints nothing until there is a change.
  while (example.startsWith("khonsu watch") && !(await isSoon(shows))) {
    const put = run("khonsu put accounts/oslo accounts.csv");
    put.stdout.resume();
    await once(put, "close");
  }
  const [shown] = await Promise.race([shows, closed.then(() => Promise.reject(new Error(errors)))]);
  expect(String(shown)).toContain(
    example.startsWith("khonsu watch") ? "accounts/oslo" : " serves at 127.0.0.1:",
  );
  if (!example.startsWith("khonsu start")) {
    child.kill("SIGINT");
    expect(await closed).toEqual([0, null]);
  }
});

function secondNode(): string {
  return runningNodes(join(directory.path, "home")).find(({ node }) => node === 2)!.address;
}

/** Whether `work` completes once all other pending work has run. */
function isSoon(work: Promise<unknown>): Promise<boolean> {
  return Promise.race([
    work.then(() => true),
    new Promise<boolean>((resolve) => setImmediate(resolve, false)),
  ]);
}
