/** The first program reads back what it wrote, even after the store was reopened. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { firstProgram } from "../src/first-program.ts";

test("written data is read back in a new transaction, and after a reopen", async () => {
  const directory = mkdtempSync(join(tmpdir(), "khonsu-first-program-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { written, read, reopened } = await firstProgram(directory);
  expect(written).toEqual([
    { id: 1, value: 0.5 },
    { id: 2, value: 1.5 },
    { id: 3, value: 2.5 },
  ]);
  expect(read).toEqual(written);
  expect(reopened).toEqual(written);
});
