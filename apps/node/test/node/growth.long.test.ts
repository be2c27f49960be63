/** Real nodes split, merge and remove shards automatically, as configured with `khonsu shards`. */

import { connectCluster } from "@khonsu/transport-connect";
import { tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { byteSize } from "../../src/commands/shards.ts";
import { runKhonsu } from "../run-khonsu.ts";
import { CALM } from "./calm.ts";
import { LocalCluster } from "./local-cluster.ts";

const LONG_WAIT = { timeout: 40_000 };
const KEYS = Array.from({ length: 100 }, (_, index) => `key-${index}`);
const batch = tableFromArrays({ text: ["x".repeat(1000)] }).batches[0]!;

test("a cluster follows its limit up and down, and a client that was idle continues", async () => {
  const cluster = await LocalCluster.open(3, {
    ...CALM,
    placement: { cooldownMs: 1000 },
    retention: { outcomeMs: 1000 },
  });
  onTestFinished(() => cluster.close());
  // A client gets its layout from the node that it connects to, and the others may apply a split later than
  // the node that `settled` watches. `cluster.addresses` begins with whichever node started first.
  const { address } = cluster.node(1);
  const shards = async (...args: string[]) => {
    const { status, stderr, stdout } = await runKhonsu("shards", ...args, "--address", address);
    expect(status, stderr).toBe(0);
    return String(stdout);
  };
  const settled = () => {
    const { placement, shards } = cluster.node(1).status();
    return placement.shift ?? shards.map(({ shard }) => shard);
  };
  await cluster.node(1).transact((tx) => {
    for (const key of KEYS) tx.write(key, batch);
  });
  await shards("limit", "--bytes", "100kB");
  await expect.poll(settled, LONG_WAIT).toEqual([0, 1]);
  await using idle = await connectCluster({ addresses: [address] });

  await shards("limit", "--bytes", "1GiB");
  await expect.poll(settled, LONG_WAIT).toEqual([0]);
  expect(idle.shardCount).toBe(2);
  for (const key of KEYS.slice(0, 10)) await idle.transact((tx) => tx.delete(key), { maxRetries: 0 });

  await shards("auto", "off");
  await shards("split", "0", "--into", "3");
  const third = { keyShare: expect.closeTo(1 / 3), bytes: expect.any(Number), load: expect.any(Number) };
  await expect
    .poll(async () => JSON.parse(await shards("list", "--json")), LONG_WAIT)
    .toMatchObject({
      growth: { isAutomatic: false, bytesMax: 2 ** 30 },
      shards: [0, 2, 3].map((shard) => ({ shard, ...third })),
    });
  const found = await idle.transact((tx) => Promise.all(KEYS.map((key) => tx.read(key))));
  expect(found.filter((each) => each !== undefined)).toHaveLength(90);
}, 120_000);

test("human-readable sizes are parsed", () => {
  expect(["2GiB", "2 gib", "2Gi", "2147483648", "2048MiB"].map(byteSize)).toEqual(Array(5).fill(2 ** 31));
  expect(["1.5GB", "1500 M", " 1500000kB "].map(byteSize)).toEqual(Array(3).fill(1.5e9));
  for (const text of ["", "2", "0GB", "-1GB", "1,5GB", "GiB", "2GiB!", "2000TiB"]) {
    expect(() => byteSize(text), text).toThrow(/Expected a size/);
  }
});
