/** AP-5: a batch is bounded by its own work, so a starved node still batches. */
import type { Runtime } from "@khonsu/core";
import { expect, test } from "vitest";
import { BatchTime } from "../src/execution/batch-time.ts";

test.each([
  [1, 20],
  [4, 20],
  [50, 4],
])("if a millisecond of work takes %i, a batch of 20 ms has %i such calls", (stretch, expected) => {
  let calls = 0;
  const time = new BatchTime({ now: () => calls * stretch } as Runtime, () => calls, 20);
  while (!time.isUsedUp) calls++;
  expect(calls).toBe(expected);
});
