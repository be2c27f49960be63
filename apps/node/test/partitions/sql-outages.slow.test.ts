/** TB-31: SQL generates the ids of a partitioned table while any one shard is down. */
import { PartitionLayout, RANGES } from "@khonsu/core/tables";
import { sql } from "@khonsu/sql";
import { expect, onTestFinished, test, vi } from "vitest";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";

const WAIT = { timeout: 30_000 };
const layout = PartitionLayout.of("orders", { by: ["shop"], count: 16 });

test.each([1, 2])("without node %i, the other one inserts into its own partitions", async (down) => {
  const cluster = await LocalCluster.open(2, {
    ...LONG_TIMEOUTS,
    placement: { shards: 2, replicas: 1 },
    log: { level: "silent" },
  });
  onTestFinished(() => cluster.close());
  const [first, other] = [cluster.node(down), cluster.node(3 - down)];
  await sql(
    first,
    "CREATE TABLE orders (shop INT, id SERIAL, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop)",
  );
  await sql(first, "INSERT INTO orders (shop) VALUES (1)");
  for (const key of PartitionLayout.of(RANGES, layout.partitioning).keys)
    await vi.waitFor(async () => expect(await other.transact((tx) => tx.read(key))).toBeDefined(), WAIT);
  await first.stop({ force: true });
  const { shard } = other.status().shards.find(({ here }) => here?.role === "leader")!;
  const shop = [...Array(100).keys()].find(
    (each) => Math.floor(layout.numberOf(["shop"], [each])! / 8) === shard,
  );
  for (let i = 0; i < 20; i++) await sql(other, `INSERT INTO orders (shop) VALUES (${shop})`);
  await sql(other, `INSERT INTO orders (shop) VALUES (${shop}), (${shop})`);
  const count = await other.transact((tx) => tx.table("orders").count({ prefix: [shop] }));
  expect(count).toBe(shop === 1 ? 23 : 22);
});
