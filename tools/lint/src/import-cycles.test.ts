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

test("no folder of core imports one that architecture.md lists after it", () => {
  const core = join(ROOT, "packages/core/src");
  const page = readFileSync(join(ROOT, "docs/internals/architecture.md"), "utf8");
  const [overview] = page.split("\n## ");
  const layers = Array.from(overview!.matchAll(/^\| `([\w-]+)\/` /gm), ([, name]) => name!);
  const folders = readdirSync(core, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  expect(layers.toSorted()).toEqual(folders.map(({ name }) => name).sort());
  expect(upwardImports(core, layers)).toEqual([]);
  expect(upwardImports(core, layers.toReversed())).toContain("engine/table.ts > table/definition.ts");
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
