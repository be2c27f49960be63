/** The first program reads back what it wrote, even after the store was reopened. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readTasks, writeTasks } from "../src/first-program.ts";

test("inserted and updated rows are there after a reopen", async () => {
  const directory = mkdtempSync(join(tmpdir(), "khonsu-first-program-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await writeTasks(directory);
  expect(await readTasks(directory)).toEqual([
    { id: 1, title: "Install Khonsu", isDone: true },
    { id: 2, title: "Read the manual", isDone: false },
  ]);
});
