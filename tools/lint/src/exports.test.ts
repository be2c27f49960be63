/**
 * Compares the names that the packages export with `exports.txt`, so that no change of the API goes
 * unnoticed. After an intended change, run this test with `--update`.
 */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");

const LISTS = /^export (?:type )?\{([^}]*)\}/gm;
const DECLARATIONS =
  /^export (?:abstract |async |declare )*(?:class|const|enum|function\*?|interface|type|\* as) (\w+)/gm;
const WHOLE_MODULES = /^export (?:type )?\* from "(?!apache-arrow")([^"]*)"/gm;

function exportsOf(file: string): string[] {
  const text = readFileSync(file, "utf8").replaceAll(/\/\*.*?\*\/|^\s*\/\/[^\n]*/gms, "");
  const matches = (pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match[1]!);
  expect(matches(WHOLE_MODULES), `${file} must list its exports`).toEqual([]);
  return [
    ...matches(LISTS).flatMap((list) => list.split(",").flatMap((item) => /[\w$]+$/.exec(item.trim()) ?? [])),
    ...matches(DECLARATIONS),
  ];
}

function allExports(): string[] {
  const lines = globSync("{apps,packages}/*/package.json", { cwd: ROOT }).flatMap((manifest) => {
    const { name, exports } = JSON.parse(readFileSync(join(ROOT, manifest), "utf8"));
    return Object.entries(exports).flatMap(([subpath, target]) => {
      const file = typeof target === "string" ? target : (target as { default?: string }).default;
      if (!file?.endsWith(".ts")) return [];
      return exportsOf(join(ROOT, dirname(manifest), file)).map(
        (each) => `${name}${subpath.slice(1)} ${each}\n`,
      );
    });
  });
  return [...new Set(lines)].sort();
}

test("the packages export the names in exports.txt", async () => {
  await expect(allExports().join("")).toMatchFileSnapshot("../exports.txt");
});
