/** Other seeds than the fixed one can be chosen, and repeated. */
import { expect, test } from "vitest";
import { run } from "./run-fixture.ts";

test("a new seed draws other values, and the printed seed reproduces them", () => {
  const first = run({ KHONSU_SEED: "new" });
  expect(first.seen).toEqual(first.printed);
  expect(first.drawn).not.toEqual(run({}).drawn);
  expect(run({ KHONSU_SEED: first.printed[0] }).drawn).toEqual(first.drawn);
  expect(first.output).toContain(`seed: ${first.printed[0]}`);
});

test("each repetition has its own seed, and a test without a property is not repeated", () => {
  const { drawn, printed, held, seen } = run({ KHONSU_SEED: "5" }, "--repeats=2");
  expect(printed[0]).toBe("5");
  expect(new Set(printed).size).toBe(3);
  expect([held, seen]).toEqual([3, ["5"]]);
  expect(run({ KHONSU_SEED: printed[2] }).drawn[0]).toBe(drawn[2]);
});

test("an invalid seed is rejected", () => {
  const { status, output } = run({ KHONSU_SEED: "one" });
  expect(status).toBe(1);
  expect(output).toContain('Invalid seed "one"');
});
