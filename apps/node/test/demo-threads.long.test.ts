import { expect, test } from "vitest";
import { runKhonsu } from "./run-khonsu.ts";

test("demo --threads prints both rates, and all its checks hold", async () => {
  const { status, stdout } = await runKhonsu("demo", "--threads", "--rows", "20000", "--seconds", "0.3");
  expect(stdout).toMatch(/1 thread +[\d,]+ commits per second\n +\d threads +[\d,]+ commits per second/);
  expect(stdout).toContain("a column that is in shared memory");
  expect(stdout).toContain("5 of 5 checks held");
  expect(status).toBe(0);
});

test.each([["--embedded"], ["--workers", "1"]])("demo --threads rejects %s", async (...flags) => {
  const { status, stderr } = await runKhonsu("demo", "--threads", ...flags);
  expect(stderr).toContain(flags[0]);
  expect(status).not.toBe(0);
});
