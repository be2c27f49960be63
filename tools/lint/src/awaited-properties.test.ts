/** `fc.assert` returns a promise. A test that does not wait for it passes before its property is checked. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");

test("every property is awaited", () => {
  const search = ["grep", "-n", "fc[.]assert[(]", "--", "*.ts"];
  const calls = execFileSync("git", search, { cwd: ROOT, encoding: "utf8" }).trim().split("\n");
  expect(calls.filter((line) => !/(await|return) fc[.]assert/.test(line))).toEqual([]);
});
