import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("every job is done exactly once, and the program ends", async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [`${import.meta.dirname}/../src/main.ts`]);
  expect(stdout).toBe("78498 primes below 1000000\n");
});
