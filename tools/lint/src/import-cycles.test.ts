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
import { join } from "node:path";
import { expect, test } from "vitest";
import { importCycles, upwardImports } from "./import-cycles.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

const packages = ["apps", "packages", "tools"]
  .flatMap((group) => readdirSync(join(ROOT, group)).map((name) => `${group}/${name}`))
  .filter((path) => existsSync(join(ROOT, path, "src")));

test.each(packages)("%s has no import cycles", (path) => {
  expect(importCycles(join(ROOT, path, "src"))).toEqual([]);
});

test.each([
  ["core", "engine/table.ts > table/definition.ts"],
  ["cluster", "replica/shard-log.ts > shard/state-machine.ts"],
])("no folder of %s imports one that architecture.md lists after it", (name, downward) => {
  const source = join(ROOT, "packages", name, "src");
  const page = readFileSync(join(ROOT, "docs/internals/architecture.md"), "utf8");
  const [, table] = page.slice(page.indexOf(`A folder of [${name}]`)).split("\n\n");
  const layers = Array.from(table!.matchAll(/^\| `([\w-]+)\/` /gm), ([, layer]) => layer!);
  const folders = readdirSync(source, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  expect(layers.toSorted()).toEqual(folders.map((folder) => folder.name).sort());
  expect(upwardImports(source, layers)).toEqual([]);
  expect(upwardImports(source, layers.toReversed())).toContain(downward);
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
