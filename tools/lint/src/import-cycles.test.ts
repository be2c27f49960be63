import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { importCycles } from "./import-cycles.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

const packages = ["apps", "packages", "tools"]
  .flatMap((group) => readdirSync(join(ROOT, group)).map((name) => `${group}/${name}`))
  .filter((path) => existsSync(join(ROOT, path, "src")));

test.each(packages)("%s has no import cycles", (path) => {
  expect(importCycles(join(ROOT, path, "src"))).toEqual([]);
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
