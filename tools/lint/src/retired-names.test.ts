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
    { name: "LeaderBoard", term: "leader hints", isMember: false },
    { name: "#under_way", term: "in flight", isMember: true },
    { name: "birth", term: "start timestamp", isMember: false },
    { name: "patienceMs", term: "timeout", isMember: false },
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

const PRODUCT = ["*/src/*.ts", ":!*.test.ts", ":!*/gen/*", ":!*/deprecated.ts"];

function git(...args: readonly string[]): string[] {
  return execFileSync("git", args, { cwd: ROOT, encoding: "utf8" }).trim().split("\n");
}

test("no file of the product declares a retired name or has one, and every exception is needed", () => {
  const kept = keptLines().flatMap((line) => {
    const [path, ...names] = line.split(/ +/);
    return names.map((name) => ({ path: path!, name }));
  });
  const unused = new Set(kept);
  const found = new Set<string>();
  for (const file of git("ls-files", ...PRODUCT)) {
    const own = { name: basename(file), term: termFor(basename(file)), isMember: false };
    for (const { name, term, isMember } of [own, ...retiredNames(readFileSync(join(ROOT, file), "utf8"))]) {
      const exception = kept.find((each) => isMember && each.name === name && file.startsWith(each.path));
      if (exception !== undefined) unused.delete(exception);
      else if (term !== undefined) found.add(`${file}: ${name}: write "${term}"`);
    }
  }
  expect([...found]).toEqual([]);
  expect([...unused]).toEqual([]);
});

test("`Operation` and `Outcome` each name one exported type", () => {
  const declaration = "^export (type|interface|class) (Operation|Outcome)\\b";
  expect(git("grep", "-oE", declaration, "--", ...PRODUCT)).toEqual([
    "packages/2pc/src/status.ts:export type Outcome",
    "packages/testkit/src/history/operation.ts:export interface Operation",
  ]);
});

test("a package has one `deprecated.ts`, at the top of its source", () => {
  expect(git("ls-files", "*/deprecated.ts").filter((file) => !file.endsWith("/src/deprecated.ts"))).toEqual(
    [],
  );
});
