/** A node with a small heap rejects data before it aborts, and still serves reads and deletions. */
import type { ClusterClient } from "@khonsu/transport-connect";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { runKhonsu } from "./run-khonsu.ts";
import { serveWithHeap } from "./small-heap.ts";

const keysOf = (round: number) => Array.from({ length: 200 }, (_, i) => `${round}/${i}`.padEnd(4000, "x"));

/** Resolves with the number of rounds that the node has accepted. */
async function fill(client: ClusterClient): Promise<number> {
  const rows = tableFromArrays({ n: [1] });
  let rounds = 0;
  const write = async () => {
    for (; ; rounds++)
      await client.transact((tx) => {
        for (const key of keysOf(rounds)) tx.write(key, rows);
      });
  };
  await expect(write()).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
  expect(rounds).toBeGreaterThan(10);
  return rounds;
}

async function deleteRounds(client: ClusterClient, rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++)
    await client.transact((tx) => {
      for (const key of keysOf(round)) tx.delete(key);
    });
}

test.each([96, 128])("a full heap of %i MiB rejects data and accepts deletions", async (heap) => {
  await using client = (await serveWithHeap(heap)).client;
  const rounds = await fill(client);
  await deleteRounds(client, rounds / 2);
  expect(await client.transact((tx) => tx.has(keysOf(rounds - 1)[0]!))).toBe(true);
});

test("SH-24: a split waits until its copy fits into the heap, and says so", async () => {
  const { address, client } = await serveWithHeap(256, {
    placement: { shards: 1 },
    retention: { snapshotMs: 1000 },
  });
  await using _ = client;
  const rounds = await fill(client);
  const split = await runKhonsu("shards", "split", "0", "--address", address, "--timeout", "30");
  expect(split.stderr).toMatch(/no progress: node 1 lacks the memory .* MiB/);
  await deleteRounds(client, 0.8 * rounds);
  const shares = async () => {
    const { stdout } = await runKhonsu("shards", "list", "--json", "--address", address);
    return JSON.parse(stdout).shards.map(({ keyShare }: { keyShare: number }) => keyShare);
  };
  await expect.poll(shares, { interval: 5000, timeout: 300_000 }).toEqual([0.5, 0.5]);
  expect(await client.transact((tx) => tx.has(keysOf(rounds - 1)[0]!))).toBe(true);
});
