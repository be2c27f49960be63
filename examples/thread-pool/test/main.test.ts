import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("the tasks of the pool add up to the sum of the column", async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [`${import.meta.dirname}/../src/main.ts`]);
  expect(stdout).toBe("sum 500000500000\n");
});
