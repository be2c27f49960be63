/** The limit of the old generation, from the limit that V8 reports and the flags of the process. */
import { expect, test } from "vitest";
import { oldGenerationLimit } from "./heap.ts";

test.each([
  [192, "--max-old-space-size=96", 96],
  [608, "--max-old-space-size=96 --max_old_space_size=512 --inspect", 512],
  [4480, "--max-semi-space-size=128", 4096],
  [4192, "", 4096],
  [280, "", 224],
])("a heap of %i MiB with the flags %j has an old generation of %i MiB", (heap, flags, old) => {
  expect(oldGenerationLimit(heap * 2 ** 20, flags) / 2 ** 20).toBe(old);
});
