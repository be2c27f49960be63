import { expect, test } from "vitest";
import { growthPercent } from "./v8-flags.ts";

test.each([
  [100, 24_000, 200],
  [4096, 24_000, 25],
  [500, 1000, 33],
  [800, 1000, 8],
  [1100, 1000, 5],
])("with %i of %i MiB in use, memory may grow by %i percent", (used, limit, percent) => {
  expect(growthPercent({ usedBytes: used * 2 ** 20, limitBytes: limit * 2 ** 20 })).toBe(percent);
});
