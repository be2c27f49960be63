/**
 * Failures are repeatable: the same seed gives the same values, and the message of a failure is enough to run
 * it again.
 */
import { expect, test } from "vitest";
import { FIXED_SEED } from "../src/seed.ts";
import { run } from "./run-fixture.ts";

const fixed = run({});

test("by default the seed is fixed, and the same values are drawn again", () => {
  expect(fixed).toMatchObject({
    status: 1,
    printed: [String(FIXED_SEED)],
    seen: [String(FIXED_SEED)],
    held: 1,
  });
  expect(fixed.drawn).toHaveLength(1);
  expect(run({}).drawn).toEqual(fixed.drawn);
});

test("a run ends with its result on a line of its own", () => {
  expect(fixed.output).toMatch(/^2 passed, 1 failed$/m);
});

test("a run names the file of a test that the machine cannot run, but not of one that a filter omits", () => {
  expect(run({ LACKS_PROGRAM: "1" }).output).toMatch(/^SKIPPED: tests of some.fixture.ts$/m);
  expect(fixed.output).not.toContain("SKIPPED");
  expect(run({}, "--testNamePattern=holds").output).not.toContain("SKIPPED");
});
