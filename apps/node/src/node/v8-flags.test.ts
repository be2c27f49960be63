import { expect, test } from "vitest";
import { growthPercent } from "./v8-flags.ts";

test.each([
  [40, 24_000, 40, 200],
  [480, 24_000, 80, 20],
  [512, 24_000, 512, 150],
  [4096, 24_000, 2048, 25],
  [500, 1000, 400, 33],
  [800, 1000, 400, 8],
  [1100, 1000, 400, 5],
])(
  "with %i of %i MiB in use, %i in the heap, memory may grow by %i percent",
  (used, limit, heap, percent) => {
    const use = { usedBytes: used * 2 ** 20, limitBytes: limit * 2 ** 20 };
    expect(growthPercent(use, heap * 2 ** 20)).toBe(percent);
  },
);
