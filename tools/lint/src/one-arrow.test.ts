/** AV-28: the packages share the apache-arrow of core. A checkout has one copy, so no other test notices. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");

function outsideCore(pattern: string, usesArrow: (text: string) => boolean): string[] {
  const files = globSync(pattern, { cwd: ROOT, exclude: ["packages/core/**", "**/*.test.ts"] });
  expect(files).not.toEqual([]);
  return files.filter((file) => usesArrow(readFileSync(join(ROOT, file), "utf8")));
}

test("other sources import @khonsu/core/apache-arrow in place of apache-arrow", () => {
  const imports = (text: string) => /^[^*\n]*(from |import\()"apache-arrow["/]/m.test(text);
  expect(outsideCore("{apps,packages}/*/src/**/*.ts", imports)).toEqual([]);
});

test("no other package depends on apache-arrow", () => {
  const depends = (text: string) => "apache-arrow" in (JSON.parse(text).dependencies ?? {});
  expect(outsideCore("{apps,packages}/*/package.json", depends)).toEqual([]);
});
