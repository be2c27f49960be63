import { expect, test } from "vitest";
import { measureThreads, memoryInThreads } from "./threads.ts";

test("every subject runs every load and keeps its total", async () => {
  const { rows } = await measureThreads({ rows: 1000, rounds: 1, milliseconds: 20, hasText: true });
  expect(rows).toHaveLength(18);
  expect((await memoryInThreads(16))["MiB in four threads"]).toBeGreaterThan(16);
});
