/**
 * Failures are repeatable: the same seed gives the same values, and the message of a failure is enough to run
 * it again.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isLong } from "../src/how-many.ts";
import { FIXED_SEED } from "../src/seed.ts";

const VITEST = join(import.meta.dirname, "..", "..", "..", "node_modules", "vitest", "vitest.mjs");

/**
 * Runs the fixture.
 * @returns the drawn values, one line for each property that failed, the printed seeds, and the whole output
 */
function run(env: NodeJS.ProcessEnv, ...parameters: string[]) {
  const { KHONSU_SEED: _, ...clean } = process.env;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [VITEST, "run", "--config", join(import.meta.dirname, "fixture", "vitest.config.ts"), ...parameters],
    { cwd: import.meta.dirname, encoding: "utf8", env: { ...clean, ...env, NO_COLOR: "1" } },
  );
  const matches = (pattern: RegExp) => [...`${stdout}${stderr}`.matchAll(pattern)].map((match) => match[1]!);
  return {
    status,
    drawn: matches(/^drawn (.*)$/gm),
    printed: matches(/^KHONSU_SEED=(\d+) runs it again: fails$/gm),
    seen: matches(/^seed (\d+)$/gm),
    held: matches(/^(held)$/gm).length,
    output: `${stdout}${stderr}`,
  };
}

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

test.runIf(isLong)("a new seed draws other values, and the printed seed reproduces them", () => {
  const first = run({ KHONSU_SEED: "new" });
  expect(first.seen).toEqual(first.printed);
  expect(first.drawn).not.toEqual(fixed.drawn);
  expect(run({ KHONSU_SEED: first.printed[0] }).drawn).toEqual(first.drawn);
  expect(first.output).toContain(`seed: ${first.printed[0]}`);
});

test.runIf(isLong)("each repetition has its own seed, and a test without a property is not repeated", () => {
  const { drawn, printed, held, seen } = run({ KHONSU_SEED: "5" }, "--repeats=2");
  expect(printed[0]).toBe("5");
  expect(new Set(printed).size).toBe(3);
  expect([held, seen]).toEqual([3, ["5"]]);
  expect(run({ KHONSU_SEED: printed[2] }).drawn[0]).toBe(drawn[2]);
});

test("no test starts after the time limit, and the run names the file of the skipped tests", () => {
  const late = run({ KHONSU_PROPERTIES_UNTIL: "1" });
  expect(late).toMatchObject({ status: 0, drawn: [], held: 0, seen: [] });
  expect(late.output).toMatch(/^SKIPPED: tests of some.fixture.ts$/m);
  expect(fixed.output).not.toContain("SKIPPED");
});

test.runIf(isLong)("an invalid seed is rejected", () => {
  const { status, output } = run({ KHONSU_SEED: "one" });
  expect(status).toBe(1);
  expect(output).toContain('Invalid seed "one"');
});
