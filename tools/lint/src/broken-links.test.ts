import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { brokenLinks } from "./broken-links.ts";

test("no link between the pages of the repository is broken", () => {
  const root = join(import.meta.dirname, "..", "..", "..");
  const pages = execFileSync("git", ["ls-files", "*.md"], { cwd: root, encoding: "utf8" }).trim().split("\n");
  expect(pages.length).toBeGreaterThan(20);
  expect(brokenLinks(root, pages)).toEqual([]);
});

test("a missing file and a missing heading are found, and nothing else", () => {
  const root = mkdtempSync(join(tmpdir(), "links-"));
  try {
    writeFileSync(join(root, "b.md"), "# The `two` words\n\n## Same\n\n## Same\n");
    const good =
      "[1](b.md) [2](b.md#the-two-words) [3](b.md#same-1) [4](https://example.org/x) `[5](code.md)`";
    writeFileSync(join(root, "a.md"), `${good}\n[6](c.md) [7](b.md#three) [8](#here)\n`);
    expect(brokenLinks(root, ["a.md"])).toEqual(["a.md: c.md", "a.md: b.md#three", "a.md: #here"]);
  } finally {
    rmSync(root, { recursive: true });
  }
});
