/** Patterns of input files that a shell passes on unchanged. */
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { expandPatterns } from "../src/client/transfer/input-files.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";

test("a backslash in a pattern separates folders on Windows", async () => {
  using directory = new TemporaryDirectory("khonsu-patterns-");
  const file = join(directory.path, "data", "a.parquet");
  mkdirSync(join(directory.path, "data"));
  writeFileSync(file, "");
  expect(await expandPatterns([`${directory.path}\\data\\*.parquet`], "win32")).toEqual([file]);
});

test.each([
  ["Sales (2026)/*.csv", ["Sales (2026)/a.csv"]],
  ["Sales [1]/*.csv", ["Sales [1]/a.csv"]],
  ["Sales (2026)/**", ["Sales (2026)/a.csv"]],
  ["**/report (1)*.csv", ["x/report (1).csv"]],
  ["Sales (1|2026)/*.csv", ["Sales 1/a.csv", "Sales 2026/a.csv"]],
  ["x/!(report*)", ["x/!new.csv"]],
  ["x/[!r]*", ["x/!new.csv"]],
  ["x/!*.csv", ["x/!new.csv"]],
  ["Sales ([0-9])/*.csv", ["Sales 1/a.csv"]],
  ["Sales [0-9]/*.csv", ["Sales 1/a.csv"]],
])("signs in %s are a pattern only if they cannot be part of a name", async (pattern, expected) => {
  using directory = new TemporaryDirectory("khonsu-patterns-");
  const pathOf = (name: string) => join(directory.path, name);
  const names = ["(2026)", "2026", "[1]", "1"].map((name) => `Sales ${name}/a.csv`);
  for (const path of [...names, "x/report (1).csv", "x/report 1.csv", "x/!new.csv"].map(pathOf)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "");
  }
  expect(await expandPatterns([pathOf(pattern)])).toEqual(expected.map(pathOf));
});

test.each([
  ["parts/*", ["parts/linked/", "parts/own/"]],
  ["parts/l*/", ["parts/linked/"]],
  ["parts/**", ["parts/linked/a.csv", "parts/own/b.csv"]],
])("%s matches a link to a folder like a folder", async (pattern, expected) => {
  using directory = new TemporaryDirectory("khonsu-patterns-");
  const pathOf = (name: string) => join(directory.path, name);
  for (const path of ["elsewhere/a.csv", "parts/own/b.csv"].map(pathOf)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "");
  }
  symlinkSync(pathOf("elsewhere"), pathOf("parts/linked"), "junction");
  expect(await expandPatterns([pathOf(pattern)])).toEqual(expected.map(pathOf));
});

/** The matches of a pattern in a tree with the given links. All paths are relative to the tree. */
async function matchesWith(
  links: Readonly<Record<string, string>>,
  pattern: string,
  files = [...OWN_FILES, "out/d.csv", "out/sub/e.csv", "to/old/_v2/f.csv"],
): Promise<string[]> {
  using directory = new TemporaryDirectory("khonsu-patterns-");
  const root = realpathSync(directory.path);
  for (const name of files) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), "");
  }
  for (const [link, target] of Object.entries(links))
    symlinkSync(join(root, target), join(root, link), "junction");
  // `join` would remove a `..` from the pattern.
  return (await expandPatterns([`${root}/${pattern}`])).map((path) => path.slice(root.length + 1));
}

const OWN_FILES = ["in/a.csv", "in/own/b.csv", "in/own/deep/c.csv"];

test.each([
  ["in/**/*.csv", { "in/latest": "in/own" }, OWN_FILES],
  ["in/**/*.csv", { "in/x": "out/sub", "in/y": "out/sub" }, [...OWN_FILES, "in/x/e.csv"]],
  ["in/**", { "in/own/up": "in" }, OWN_FILES],
  ["in/**", { "in/own/x": "out/sub", "out/sub/y": "in/own" }, [...OWN_FILES, "in/own/x/e.csv"]],
  ["in/*", { "in/latest": "in/own" }, ["in/a.csv", "in/own/"]],
  ["in/*", { "in/latest": "in/own/deep" }, ["in/a.csv", "in/own/"]],
  ["in/*", { "in/x": "out/sub", "in/y=1": "out/sub" }, ["in/a.csv", "in/own/", "in/y=1/"]],
  ["in/*/*.csv", { "in/x": "out/sub", "in/y=1": "out/sub" }, ["in/own/b.csv", "in/y=1/e.csv"]],
  ["to/*", { "to/current": "to/old/_v2" }, ["to/current/", "to/old/"]],
  ["to/**", { "to/current": "to/old/_v2" }, ["to/current/f.csv"]],
  ["to/**/{old,*.csv}", {}, ["to/old/"]],
  ["*/**/{old,f.csv}", { "in/x": "to/old" }, ["to/old/"]],
  ["in/*", { "in/self": "in", "in/broken": "none" }, ["in/a.csv", "in/own/"]],
])("%s with the links %j lists each file once", async (pattern, links, expected) => {
  expect(await matchesWith(links, pattern)).toEqual(expected);
});

test.skipIf(process.platform === "win32").each([
  // Tools that store files by their content link equal files to one place.
  ["in/*.csv", { "in/equal.csv": "in/a.csv" }, ["in/a.csv", "in/equal.csv"]],
  ["in/link/../*.csv", { "in/link": "out/sub" }, ["out/d.csv"]],
  ["in/link/../s*", { "in/link": "out/sub" }, ["out/sub/"]],
  ["in/link/sub/../*.csv", { "in/link": "out" }, ["in/link/d.csv"]],
  ["in/!(own*)", { "in/link": "out" }, ["in/a.csv", "in/link/"]],
  ["in/!(link*)", { "in/link": "out" }, ["in/a.csv", "in/own/"]],
])("%s with the links %j matches what a shell does", async (pattern, links, expected) => {
  expect(await matchesWith(links, pattern)).toEqual(expected);
});

test.each([
  [
    "t/**",
    ["t/_k=1/a.csv", "t/a.csv"],
    ["t/_temporary/0/a.csv", "t/k=2/_old/a.csv", "t/_b.csv", "t/~$a.xlsx"],
  ],
  ["t/**/", ["t/a.csv"], ["t/_old/a.csv"]],
  ["t/**/*.csv", ["t/_b.csv", "t/_old/a.csv"], ["t/_temporary/0/a.csv"]],
  ["**/air_temp*", ["t/air_temp.csv"], ["t/_temporary/air_temp.csv"]],
  ["t/*", ["t/a.csv"], ["t/_temporary/0/a.csv"]],
  ["{t,_v2}/**", ["_v2/a.csv", "t/a.csv"], ["_v2/_temporary/a.csv", "t/_v2/a.csv"]],
  ["**/_v2/**", ["t/_v2/a.csv"], ["t/_v2/_old/a.csv"]],
  ["t/_temporary/**", ["t/_temporary/0/a.csv"], []],
  ["*/_temp*/*.csv", ["t/_temporary/a.csv"], []],
  ["t/**", ["t/_delta_log/0.json", "t/a.parquet"], []],
  ["**/!(b.csv)", ["t/u/a.csv"], ["t/b.csv", "t/u/b.csv"]],
])("%s matches %j and skips %j", async (pattern, matched, skipped) => {
  expect(await matchesWith({}, pattern, [...matched, ...skipped])).toEqual(matched);
});

test("a pattern that finds only unfinished parts is refused", async () => {
  await expect(matchesWith({}, "t/**", ["t/_temporary/a.csv"])).rejects.toThrow("only hidden files");
});

test.each([
  ["**/{old,_v2}", ["old/a.csv", "old/_v2/b.csv"], ["old/", "old/_v2/"]],
  ["**/{old,_v2}", ["old/a.csv", "old/x/_v2/b.csv"], ["old/", "old/x/_v2/"]],
  ["**/{old,_v2}", ["old/_SUCCESS", "old/_v2/b.csv"], ["old/_v2/"]],
  ["**/{old,v2}", ["old/a.csv", "old/v2/b.csv"], ["old/"]],
])("%s covers the nested folders of %j", async (pattern, files, expected) => {
  expect(await matchesWith({}, pattern, files)).toEqual(expected);
});
