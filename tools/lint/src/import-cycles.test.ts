import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { cyclesOfParts, importCycles, upwardImports } from "./import-cycles.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

const packages = ["apps", "packages", "tools"]
  .flatMap((group) => readdirSync(join(ROOT, group)).map((name) => `${group}/${name}`))
  .filter((path) => existsSync(join(ROOT, path, "src")));

test.each(packages)("%s has no import cycles", (path) => {
  expect(importCycles(join(ROOT, path, "src"))).toEqual([]);
});

/** Each has an import that goes downward, which shows that the test finds its imports. */
const LAYERED = [
  ["packages/core", "engine/table.ts > table/definition.ts"],
  ["packages/cluster", "replica/shard-log.ts > shard/state-machine.ts"],
  ["packages/app", "jobs/job-steps.ts > execution/call.ts"],
  ["packages/sql", "change/run-change.ts > query/inputs.ts"],
  ["apps/node", "server/khonsu-node.ts > flight/flight-access.ts"],
];

test.each(LAYERED)("no folder of %s imports one that architecture.md lists after it", (path, downward) => {
  const source = join(ROOT, path, "src");
  const page = readFileSync(join(ROOT, "docs/internals/architecture.md"), "utf8");
  const [, table] = page.slice(page.indexOf(`A folder of [${basename(path)}]`)).split("\n\n");
  const layers = Array.from(table!.matchAll(/^\| `([\w-]+)\/` /gm), ([, layer]) => layer!);
  const folders = readdirSync(source, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  expect(layers.toSorted()).toEqual(folders.map((folder) => folder.name).sort());
  expect(upwardImports(source, layers)).toEqual([]);
  expect(upwardImports(source, layers.toReversed())).toContain(downward);
});

test.each(LAYERED)("no file at the top of %s is in a cycle with a folder", (path) => {
  expect(cyclesOfParts(join(ROOT, path, "src"))).toEqual([]);
});

test("finds a folder and a file that import each other, though no two files do", () => {
  const folder = mkdtempSync(join(tmpdir(), "khonsu-cycles-"));
  try {
    mkdirSync(join(folder, "b"));
    writeFileSync(join(folder, "a.ts"), 'import "./b/low.ts";\n');
    writeFileSync(join(folder, "b", "low.ts"), "");
    writeFileSync(join(folder, "b", "high.ts"), 'import "../a.ts";\nimport "./low.ts";\n');
    expect(importCycles(folder)).toEqual([]);
    expect(cyclesOfParts(folder)).toEqual([["a.ts", "b"]]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("finds cycles of any length, including type imports, and ignores comments", () => {
  const folder = mkdtempSync(join(tmpdir(), "khonsu-cycles-"));
  try {
    mkdirSync(join(folder, "b"));
    writeFileSync(join(folder, "a.ts"), 'import type { B } from "./b/b.ts";\n');
    writeFileSync(join(folder, "b", "b.ts"), 'export {\n  type C,\n} from "../c.ts";\n');
    writeFileSync(join(folder, "c.ts"), 'const a = await import("./a.ts");\n');
    writeFileSync(join(folder, "d.ts"), '// import "./d.ts"\nimport "./a.ts";\nimport "vitest";\n');
    expect(importCycles(folder)).toEqual([["a.ts", "b/b.ts", "c.ts"]]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
