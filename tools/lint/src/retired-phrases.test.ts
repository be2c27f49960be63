/** Rejects phrases for which the field has a usual term, in code, comments and documents. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");

const RETIRED: readonly (readonly [RegExp, string])[] = [
  [/\banew\b/i, "again"],
  [/\bunder way\b/i, "in progress"],
  [/\bprocessor time\b/i, "CPU time"],
  [/\b(commits|transactions|writes) a second\b/, "per second"],
  [/\bat hand\b/, "reachable"],
  [/\bthe giver\b/i, "the source shard"],
  [/\bthe taker\b/i, "the target shard"],
  [/\bby itself\b/i, "automatically, or alone"],
  [/\bby hand\b/i, "manually"],
  [/\bwhoever\b/i, "the caller, or the name of the component"],
  [/\b(go|goes) on\b(?! to)/i, "resume, or continue"],
  [/\bchores?\b/i, "background task"],
  [/\bthe shifts? of keys\b/i, "key migration"],
  [/\bcertificates are believed\b/, "trusted"],
];

function retiredPhrases(text: string): string[] {
  return RETIRED.flatMap(([phrase, term]) => {
    const found = phrase.exec(text);
    return found === null ? [] : [`"${found[0]}": write "${term}"`];
  });
}

test("a retired phrase is reported with its replacement", () => {
  expect(retiredPhrases("// While a move is under way.")).toEqual(['"under way": write "in progress"']);
  expect(retiredPhrases("const { underWay } = renewed;")).toEqual([]);
});

test("no source or document has a retired phrase", () => {
  const patterns = ["*.ts", "*.md", "*.proto", ":!*/gen/*", ":!proto/arrow", ":!tools/lint/src/retired-*"];
  const files = execFileSync("git", ["ls-files", ...patterns], { cwd: ROOT, encoding: "utf8" }).trim();
  const found = files
    .split("\n")
    .flatMap((file) =>
      retiredPhrases(readFileSync(join(ROOT, file), "utf8")).map((why) => `${file}: ${why}`),
    );
  expect(found).toEqual([]);
});
