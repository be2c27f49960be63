/**
 * Test files share their modules, so a source that an earlier file has loaded keeps its imports. A mocked
 * module would therefore reach it only by chance.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");

test("no test mocks a module", () => {
  const files = execFileSync("git", ["ls-files", "*.test.ts"], { cwd: ROOT, encoding: "utf8" }).trim();
  const mocking = files
    .split("\n")
    .filter((file) => /^\s*vi\.(do)?mock\(/im.test(readFileSync(join(ROOT, file), "utf8")));
  expect(mocking).toEqual([]);
});
