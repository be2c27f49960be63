/** Tests stale reads through a node and the command line after the two other nodes have stopped. */
import { connectCluster } from "@khonsu/transport-connect";
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, expect, test } from "vitest";
import { quickKhonsu } from "../quick-khonsu.ts";
import { LocalCluster } from "./local-cluster.ts";

const batch = (value: number): RecordBatch => tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
const valueIn = (found: RecordBatch | undefined): unknown => found?.getChild("value")?.get(0);
const KEYS = Array.from({ length: 8 }, (_, index) => `key-${index}`);

let cluster: LocalCluster;
let address: string;
beforeAll(async () => {
  cluster = await LocalCluster.open(3);
  address = cluster.node(3).address;
  await cluster.node(1).transact((tx) => {
    for (const [index, key] of KEYS.entries()) tx.write(key, batch(index));
  });
  // This read brings node 3 up to date.
  await cluster.node(3).transact((tx) => Promise.all(KEYS.map((key) => tx.read(key))), {
    consistency: "available",
  });
  await Promise.all([cluster.stop(1), cluster.stop(2)]);
});
afterAll(() => cluster.close());

test("a remote client reads everything from the remaining node", async () => {
  await using client = await connectCluster({ addresses: [address] });
  const read = await client.transact(
    async (tx) => [await Promise.all(KEYS.map((key) => tx.read(key))), tx.age] as const,
    { consistency: "available" },
  );
  expect(read[0].map(valueIn)).toEqual(KEYS.map((_, index) => index));
  expect(read[1]).toBeGreaterThanOrEqual(0);
});

test("the command line prints the available data, with its age", async () => {
  const at = ["--address", address, "--consistency", "available"];
  const got = await quickKhonsu({}, "get", "key-3", ...at);
  expect(got).toEqual({
    status: 0,
    stdout: "value\n3\n",
    stderr: expect.stringMatching(/^as of \d+\.\d s ago\n$/),
  });
  const scanned = await quickKhonsu({}, "scan", "--prefix", "key-", "--limit", "2", ...at);
  expect(scanned.stdout).toBe("_key,value\nkey-0,0\nkey-1,1\n");
  const refused = await quickKhonsu({}, "get", "key-3", "--address", address, "--max-age", "0");
  expect(refused).toMatchObject({ status: 1, stderr: expect.stringContaining("KHONSU_DATA_TOO_OLD") });
});
