/** Three nodes in one process, each with its own port and durable data. */
import { rowType } from "@khonsu/core";
import { Binary, Int32, type RecordBatch, tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LocalCluster } from "./local-cluster.ts";

const batch = (value: number): RecordBatch => tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
const valueIn = (found: RecordBatch | undefined): unknown => found?.getChild("value")?.get(0);

let cluster: LocalCluster;
beforeAll(async () => {
  cluster = await LocalCluster.open(3);
});
afterAll(() => cluster.close());

test("a write through one node is read through another, across several shards", async () => {
  const keys = Array.from({ length: 12 }, (_, index) => `key-${index}`);
  await cluster.node(1).transact((tx) => {
    for (const [index, key] of keys.entries()) tx.write(key, batch(index));
  });
  const read = await cluster.node(2).transact(
    async (tx) => {
      const found: unknown[] = [];
      for await (const [, value] of tx.scan({ prefix: "key-" })) found.push(valueIn(value));
      return found.length;
    },
    { readOnly: true },
  );
  expect(read).toBe(12);
  expect(
    cluster
      .node(1)
      .status()
      .shards.map(({ here }) => here?.fencedBecause),
  ).toEqual([null, null, null, null]);
});

test("a node that stops transfers leadership, and restarts with its data", async () => {
  await cluster.node(1).transact((tx) => tx.write("kept", batch(7)));
  await cluster.stop(1);
  expect(
    cluster
      .node(2)
      .status()
      .shards.filter(({ leader }) => leader === 1),
  ).toEqual([]);
  await cluster.node(2).transact((tx) => tx.write("meanwhile", batch(8)));
  const again = await cluster.start(1);
  await again.ready();
  const both = await again.transact(async (tx) => [
    valueIn(await tx.read("kept")),
    valueIn(await tx.read("meanwhile")),
  ]);
  expect(both).toEqual([7, 8]);
});

test("a transaction that is larger than a log entry commits", async () => {
  const large = tableFromArrays({ value: new Float64Array(2 ** 20 + 2 ** 10) }).batches[0]!;
  await cluster.node(2).transact((tx) => tx.write("large", large));
  expect(await cluster.node(1).transact(async (tx) => (await tx.read("large"))?.numRows)).toBe(large.numRows);
});

test("a stopped node reports that it is stopped", async () => {
  const node = cluster.node(3);
  await cluster.stop(3);
  await expect(node.transact(() => {})).rejects.toMatchObject({ code: "KHONSU_NODE_STOPPED" });
  expect(node.status()).toMatchObject({
    ready: false,
    problems: expect.arrayContaining(["the node is stopping"]),
  });
  await (await cluster.start(3)).ready();
});

test("a single row that exceeds the log entry limit is rejected", async () => {
  const File = rowType({ id: new Int32(), bytes: new Binary() }, { key: "id" });
  const row = { id: 1, bytes: new Uint8Array(9 * 2 ** 20) };
  const commit = cluster.node(2).transact((tx) => tx.table("files", File).upsert(row), { maxRetries: 0 });
  await expect(commit).rejects.toMatchObject({ code: "KHONSU_TRANSACTION_TOO_LARGE" });
});
