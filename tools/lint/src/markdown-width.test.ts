/** Keeps the prose of the documents within the width of the code. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { COLUMNS } from "./wide-comments.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

const pages = execFileSync("git", ["ls-files", "*.md"], { cwd: ROOT, encoding: "utf8" })
  .trim()
  .split("\n")
  .map((name) => ({ name, text: readFileSync(join(ROOT, name), "utf8") }));

/**
 * The numbers of the overlong lines. Code blocks, tables and single long links cannot be wrapped.
 */
function wideProse(text: string): number[] {
  let isCode = false;
  return text.split("\n").flatMap((line, index) => {
    const content = line.trim();
    if (content.startsWith("```")) isCode = !isCode;
    const isProse = !isCode && !content.startsWith("|") && content.includes(" ");
    return isProse && line.length > COLUMNS ? [index + 1] : [];
  });
}

test("wideProse reports wide prose, but not code, tables or a single word", () => {
  const wide = "word ".repeat(30);
  const lines = [wide, "```", wide, "```", `| ${wide} |`, "x".repeat(150), "short line", `- ${wide}`];
  expect(wideProse(lines.join("\n"))).toEqual([1, 8]);
});

test(`prose is wrapped at ${COLUMNS} columns`, () => {
  expect(pages.length).toBeGreaterThan(20);
  expect(pages.flatMap(({ name, text }) => wideProse(text).map((line) => `${name}:${line}`))).toEqual([]);
});
