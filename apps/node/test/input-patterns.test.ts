/** Patterns of input files that a shell passes on unchanged. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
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
