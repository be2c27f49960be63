/** A node with a small heap rejects data before it aborts, and still serves reads and deletions. */
import { isLong } from "@khonsu/properties/how-many";
import { tableFromArrays, tableFromIPC } from "apache-arrow";
import { expect, test } from "vitest";
import { toBase64 } from "../src/base64.ts";
import { serveWithHeap } from "./small-heap.ts";

test("a node with a heap of 96 MiB returns a value of 4 MiB as JSON", async () => {
  const { address, client } = await serveWithHeap(96);
  await using _ = client;
  await client.transact((tx) => tx.write("v", tableFromArrays({ n: new Float64Array(2 ** 19) })));
  const response = await fetch(`http://${address}/khonsu.client.v1.KhonsuService/Get`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: '{"key":"v"}',
  });
  const { rows } = (await response.json()) as { rows: string };
  expect(tableFromIPC(Buffer.from(rows, "base64")).numRows).toBe(2 ** 19);
});

test.runIf(isLong).each([96, 128])(
  "a full heap of %i MiB rejects data and accepts deletions",
  async (heap) => {
    await using client = (await serveWithHeap(heap)).client;
    const rows = tableFromArrays({ n: [1] });
    const keysOf = (round: number) =>
      Array.from({ length: 200 }, (_, i) => `${round}/${i}`.padEnd(4000, "x"));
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
  },
);

test.each([0, 1, 2, 3, 4])(
  "toBase64 encodes %i bytes in both alphabets, with and without padding",
  (length) => {
    const bytes = new Uint8Array(8).fill(0xfb).subarray(1, 1 + length);
    const padded = btoa(String.fromCharCode(...bytes));
    expect(toBase64.call(bytes)).toBe(padded);
    expect(toBase64.call(bytes, { omitPadding: true })).toBe(padded.replaceAll("=", ""));
    const forUrls = padded.replaceAll("+", "-").replaceAll("/", "_");
    expect(toBase64.call(bytes, { alphabet: "base64url" })).toBe(forUrls);
  },
);
