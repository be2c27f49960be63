/** A client with an old key map sends a range to both halves of a shard, even if only one has its keys. */
import { connectCluster } from "@khonsu/transport-connect";
import { tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

test("scans and watches of a prefix in one shard continue after a split", async () => {
  const cluster = await LocalCluster.open(1, { placement: { shards: 1, delimiter: "/" } });
  onTestFinished(() => cluster.close());
  const { address } = cluster.node(1);
  const rows = tableFromArrays({ n: Int32Array.of(1) });
  await using writer = await connectCluster({ addresses: [address] });
  await using reader = await connectCluster({ addresses: [address] });
  await writer.transact((tx) => {
    for (const name of "abcdefgh") tx.write(`${name}/1`, rows);
  });
  const fromTimestamp = await writer.transact((tx) => tx.version("a/1"));
  const watch = writer.watch({ prefix: "a/", fromTimestamp });
  const event = watch.next();
  await using open = writer.begin();
  await open.scan({ prefix: "a/" }).next();
  expect(await quickKhonsu({}, "shards", "split", "0", "--address", address)).toMatchObject({ status: 0 });
  open.write("a/0", rows);
  await open.commit();
  const first = await reader.transact((tx) => tx.scan({ prefix: "a/" }).next());
  expect(first.value?.[0]).toBe("a/0");
  expect((await event).done).toBe(false);
  await watch.return();
});
