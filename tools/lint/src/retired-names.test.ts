/** Keeps the names in the code in line with the terms of the manual. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { retiredNames, termFor } from "./retired-names.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** The lines of `kept-names.txt`, without comments. */
function keptLines(): string[] {
  const text = readFileSync(join(import.meta.dirname, "../kept-names.txt"), "utf8");
  return text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
}

test("declared names are reported with their replacement", () => {
  const source = "class LeaderBoard { #under_way = 0; run({ id: birth }, patienceMs) {} }";
  expect(retiredNames(source)).toEqual([
    { name: "LeaderBoard", term: "leader hints" },
    { name: "#under_way", term: "in flight" },
    { name: "birth", term: "start timestamp" },
    { name: "patienceMs", term: "timeout" },
  ]);
});

test("uses, deprecated names and parts of other words are not reported", () => {
  const source = `
    const { birth } = shards.ask(Math.floor(task), { patience: 1 });
    const placement = replace(nextTurn);
    interface Options {
      /** @deprecated Use \`timeouts\`. */
      patience: number;
    }`;
  expect(retiredNames(source)).toEqual([]);
});

test("no file of the product declares a retired name, or has one", () => {
  const patterns = ["*/src/*.ts", ":!*.test.ts", ":!*/gen/*", ":!*/deprecated.ts"];
  const files = execFileSync("git", ["ls-files", ...patterns], { cwd: ROOT, encoding: "utf8" }).trim();
  const kept = keptLines().map((line) => line.split(/ +/));
  const found = files.split("\n").flatMap((file) => {
    const allowed = kept.flatMap(([folder, ...names]) => (file.startsWith(folder!) ? names : []));
    const own = { name: basename(file), term: termFor(basename(file)) };
    return [own, ...retiredNames(readFileSync(join(ROOT, file), "utf8"))]
      .filter(({ name, term }) => term !== undefined && !allowed.includes(name))
      .map(({ name, term }) => `${file}: ${name}: write "${term}"`);
  });
  expect([...new Set(found)]).toEqual([]);
});
