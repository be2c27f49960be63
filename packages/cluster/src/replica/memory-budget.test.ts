import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { MemoryBudget } from "./memory-budget.ts";

test("TX-54: an entry that waits for memory holds back later ones, until it is proposed or refused", async () => {
  const budget = new MemoryBudget(({ heapBytes }) => heapBytes <= 10);
  const running = new Map();
  const results = [2, 9, 1, 11, 3].map((heapBytes) =>
    budget.spend(
      { heapBytes, bufferBytes: 0 },
      () => new Promise((resolve) => running.set(heapBytes, resolve)),
      () => "refused",
    ),
  );
  for (const expected of [[2], [9, 1], [3]]) {
    await setImmediate();
    expect([...running.keys()]).toEqual(expected);
    for (const [bytes, resolve] of running) resolve(bytes);
    running.clear();
  }
  expect(await Promise.all(results)).toEqual([2, 9, 1, "refused", 3]);
});
