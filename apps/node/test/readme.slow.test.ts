/**
 * Runs the code in three READMEs and in the manual. Each block is a program, and must
 * print what the comments after `console.log(…);` and on the lines below it say. Other packages test their
 * own READMEs.
 */
import { execFile } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { freePorts } from "../src/launcher/free-ports.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { testPath } from "./run-khonsu.ts";

const READMES = [
  "README.md",
  "packages/core/README.md",
  "apps/node/README.md",
  "docs/transactions.md",
  "docs/tables.md",
  "docs/constraints.md",
  "docs/partitions.md",
  "docs/live.md",
  "docs/functions.md",
  "docs/threads.md",
  "docs/durability.md",
  "docs/sql.md",
  "docs/sql-definitions.md",
  "docs/sql-applications.md",
];

/** The code blocks of a README. */
function blocksOf(readme: string): readonly { readonly name: string; readonly code: string }[] {
  const text = readFileSync(testPath(`../../../${readme}`), "utf8");
  const found = [...text.matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code = ""], i) => ({
    name: `${readme} #${i + 1}`,
    code,
  }));
  if (found.length === 0) throw new Error(`${readme} has no code that could be run`);
  return found;
}

/** The output that the comments announce. */
function promisedOutput(code: string): readonly string[] {
  const printed = /console\.log\(.*\);(?: \/\/ (.*))?\n((?: *\/\/ .*\n)*)/g;
  return [...code.matchAll(printed)].flatMap(([, behind, below = ""]) => [
    ...(behind === undefined ? [] : [behind]),
    ...below.split("\n").flatMap(
      (line) =>
        line
          .trim()
          .match(/^\/\/ (.*)$/)
          ?.slice(1) ?? [],
    ),
  ]);
}

async function run(code: string): Promise<{ stdout: string; stderr: string }> {
  using directory = new TemporaryDirectory("khonsu-readme-");
  symlinkSync(testPath("../node_modules"), join(directory.path, "node_modules"));
  // The package is not one of its own dependencies, so a program outside imports it by its path.
  const [port] = await freePorts(1);
  const own = new URL("../src/index.ts", import.meta.url).href;
  const file = join(directory.path, "example.mjs");
  const here = code.replace('"@khonsu/node"', JSON.stringify(own)).replaceAll("50052", String(port));
  // A new file is not in the compile cache, so each process would load the compiler only for this one.
  writeFileSync(file, stripTypeScriptTypes(here));
  return await promisify(execFile)(process.execPath, [file], { cwd: directory.path });
}

/** This timer fires only if something else keeps the process from ending. */
const COMPLAINT = `\nsetTimeout(() => console.error("still runs:", process.getActiveResourcesInfo()), 5000).unref();`;

test.each(READMES.flatMap(blocksOf))(
  "$name runs, prints the output in its comments and ends",
  async ({ code }) => {
    const { stdout, stderr } = await run(code + COMPLAINT);
    expect(stdout.split("\n").slice(0, -1)).toEqual(promisedOutput(code));
    expect(stderr).toBe("");
  },
);
