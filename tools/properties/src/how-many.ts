/**
 * Chooses how much work a test does. `pnpm test` uses the small amount, so that it is quick. `pnpm test:long`
 * runs the files that import this module again, with the large amount.
 */
import type { TestAPI } from "vitest";

export const isLong = process.env.KHONSU_LONG === "1";

/**
 * @param short the amount in `pnpm test`
 * @param long the amount in `pnpm test:long`
 */
export function howMany(short: number, long: number): number {
  return isLong ? long : short;
}

/**
 * All elements in `pnpm test:long`. In `pnpm test` every `step`-th one.
 *
 * @param share selects the elements. Any `step` consecutive shares together have each element once.
 */
export function someOf<T>(all: readonly T[], step: number, share = 0): readonly T[] {
  return isLong ? all : all.filter((_, index) => index % step === share % step);
}

export interface SomeTests {
  (name: string, run: () => unknown): void;
  readonly for: TestAPI["for"];
}

/**
 * A `test` that declares only the tests that {@link someOf} would select, so that several stores can divide
 * one list of tests among them. Each case of `for` counts as a test.
 */
export function someTests(test: TestAPI, step: number, share: number): SomeTests {
  let count = 0;
  const isSelected = () => isLong || count++ % step === share % step;
  const declare = (name: string, run: () => unknown) => {
    if (isSelected()) test(name, run);
  };
  const forCases = (cases: readonly unknown[]) => test.for(cases.filter(isSelected));
  return Object.assign(declare, { for: forCases as TestAPI["for"] });
}
