/** A node with a small heap encodes large responses without exhausting it. */
import { tableFromArrays, tableFromIPC } from "apache-arrow";
import { expect, test } from "vitest";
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
