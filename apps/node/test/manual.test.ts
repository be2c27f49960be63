/** The manual lists every setting, metric, command and error code, and the help has examples. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { HELP } from "../src/help.ts";
import { SETTINGS, variableOf } from "../src/node/config/overrides.ts";
import { NodeMetrics } from "../src/node/metrics/node-metrics.ts";
import { createProgram } from "../src/program.ts";
import { testPath } from "./run-khonsu.ts";

const ROOT = testPath("../../..");
const textOf = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const page = textOf("docs/settings.md");

test("every setting is in the table, and nothing else is", () => {
  const listed = [...page.matchAll(/^\| `([a-zA-Z.]+)` +\|/gm)].map(([, setting]) => setting!);
  expect(new Set(listed)).toEqual(new Set([...SETTINGS.keys(), "bootstrap"]));
});

test("the example of a variable is that of its setting", () => {
  const [, setting, variable] = /`([\w.]+)`\sis\s`(KHONSU_\w+)`/.exec(page)!;
  expect(SETTINGS.has(setting!)).toBe(true);
  expect(variableOf(setting!)).toBe(variable);
});

test("every metric of Khonsu is in the table", async () => {
  const metrics = new NodeMetrics(
    1,
    () => {
      throw new Error("not asked here");
    },
    false,
  );
  const names = metrics.names().map((name) => name.replace(/^khonsu_shard(_[a-z_]+)$/, (_, rest) => rest));
  const monitoring = textOf("docs/monitoring.md");
  for (const name of names) expect(monitoring).toContain(`\`${name}`);
});

test("every command is in the table", () => {
  const commands = createProgram().commands.map((command) => command.name());
  expect(commands.length).toBeGreaterThan(20);
  const table = /^\| Command .*?\n\n/ms.exec(textOf("docs/cli.md"))![0];
  for (const command of commands) expect(table).toContain(`\`${command}\``);
});

test("every command has an example that calls it", () => {
  const paths = (command: ReturnType<typeof createProgram>, parent = ""): string[] =>
    command.commands.flatMap((below) => [
      `${parent}${below.name()}`,
      ...paths(below, `${parent}${below.name()} `),
    ]);
  expect(Object.keys(HELP).toSorted()).toEqual(paths(createProgram()).toSorted());
  for (const [path, { examples }] of Object.entries(HELP))
    for (const example of examples) expect(example).toContain(`khonsu ${path}`);
});

test("every error code of the sources is in the tables, and nothing else is", () => {
  const sources = globSync("{packages,apps}/*/src/**/*.ts", { cwd: ROOT })
    .filter((path) => !path.endsWith(".test.ts"))
    .map(textOf)
    .join("");
  // A code is a member of a union of codes, or the first argument of an error's constructor.
  const raised = sources.matchAll(/(?:\| |Error\(\s*|code[^\n]*= )"(KHONSU_\w+)"/g);
  const tables = textOf("docs/errors.md") + textOf("packages/paxos/README.md");
  const listed = [...tables.matchAll(/^\| `(KHONSU_\w+)`/gm)].map(([, code]) => code!);
  expect(listed).toEqual(expect.arrayContaining([...new Set([...raised].map(([, code]) => code))]));
  expect(listed.filter((code) => !sources.includes(`"${code}"`))).toEqual([]);
});
