/** A changed source is detected, so that the command line of a checkout is never stale. */
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { areUnchanged, changesOf } from "./changes.ts";

const NOW = Date.now();
let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "khonsu-changes-"));
  change("a.ts", NOW - 5000);
  change("b.ts", NOW - 9000);
});
afterEach(() => rmSync(root, { recursive: true }));

function change(file: string, time: number): void {
  writeFileSync(join(root, file), "");
  utimesSync(join(root, file), time / 1000, time / 1000);
}

test("untouched files count as unchanged, even with a modification time in the future", () => {
  change("b.ts", NOW + 3_600_000);
  const changes = changesOf(root, ["a.ts", "b.ts"], NOW - 1000);
  expect(areUnchanged(root, changes)).toBe(true);
});

test("a newer file, an older one in its place and a missing one are changes", () => {
  const changes = changesOf(root, ["a.ts", "b.ts"], NOW - 1000);
  change("b.ts", NOW);
  expect(areUnchanged(root, changes)).toBe(false);
  change("b.ts", NOW - 20_000);
  expect(areUnchanged(root, changes)).toBe(false);
  rmSync(join(root, "b.ts"));
  expect(areUnchanged(root, changes)).toBe(false);
});

test("a file that changed while the others were read counts as changed", () => {
  const changes = changesOf(root, ["a.ts", "b.ts"], NOW - 6000);
  expect(areUnchanged(root, changes)).toBe(false);
});
