/** A node with a small heap rejects data before it aborts, and still serves reads and deletions. */
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { serveWithHeap } from "./small-heap.ts";

test.each([96, 128])("a full heap of %i MiB rejects data and accepts deletions", async (heap) => {
  await using client = (await serveWithHeap(heap)).client;
  const rows = tableFromArrays({ n: [1] });
  const keysOf = (round: number) => Array.from({ length: 200 }, (_, i) => `${round}/${i}`.padEnd(4000, "x"));
  let rounds = 0;
  const fill = async () => {
    for (; ; rounds++)
      await client.transact((tx) => {
        for (const key of keysOf(rounds)) tx.write(key, rows);
      });
  };
  await expect(fill()).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
  expect(rounds).toBeGreaterThan(10);
  for (let round = 0; round < rounds / 2; round++)
    await client.transact((tx) => {
      for (const key of keysOf(round)) tx.delete(key);
    });
  expect(await client.transact((tx) => tx.has(keysOf(rounds - 1)[0]!))).toBe(true);
});
