/** PT-16: a copied table is read while any one shard is down. */
import type { ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { PartitionLayout } from "@khonsu/core/tables";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { LEVELS } from "../../../testkit/src/transaction-suite/tables/families.ts";

const UNREPLICATED = { nodes: 3, shards: 3, replicas: 1 };
const Price = rowType({ item: new Int32(), cents: new Int32() }, { key: "item", partitionBy: [] });
const Till = rowType({ shop: new Int32(), cents: new Int32() }, { key: "shop", partitionBy: ["shop"] });
const layout = PartitionLayout.of("tills", { by: ["shop"], count: 16 });

const prices = (tx: ClusterTransaction) => tx.table("prices", Price);
const READS: Record<string, (tx: ClusterTransaction) => Promise<number>> = {
  get: async (tx) => (await prices(tx).get(1))!.cents,
  page: async (tx) => (await prices(tx).page()).rows[0]!.cents,
  count: async (tx) => 250 * (await prices(tx).count()),
  "read of all rows": async (tx) => 250 * [...(await prices(tx).rows())].length,
};

/** Returns a session that has seen no table, on a node that stays up, and a shop of that node. */
async function stopShard(cluster: TestCluster, shard: number) {
  const { placement, runtime } = cluster;
  const [down] = placement.replicasOf(shard) as [number];
  const fill = async (tx: ClusterTransaction) => {
    await tx.defineTable("tills", Till);
    await prices(tx).insert({ item: 1, cents: 250 });
  };
  await runtime.settle(cluster.node(down).session().transact(fill));
  await runtime.elapse(100);
  cluster.crash(down);
  const other = (shard + 1) % 3;
  const shop = [...Array(100).keys()].find(
    (each) => placement.shardOf(layout.keys[layout.numberOfKey("shop", each)!]!) === other,
  )!;
  return { session: cluster.node(placement.replicasOf(other)[0]!).session(), shop };
}

test.each(Object.keys(READS).flatMap((name, i) => [0, 1, 2].map((shard) => [name, shard, i] as const)))(
  "a %s of a copy precedes a write while shard %i is down",
  (name, shard, i) =>
    inCluster(UNREPLICATED, async (cluster) => {
      const { runtime } = cluster;
      const { session, shop } = await stopShard(cluster, shard);
      const sell = async (tx: ClusterTransaction) => {
        const cents = await READS[name]!(tx);
        await tx.table("tills", Till).upsert({ shop, cents });
        return cents;
      };
      const isolation = LEVELS[i % LEVELS.length]!;
      expect(await runtime.settle(session.transact(sell, { isolation, timeout: 2000 }))).toBe(250);
      // The client remembers which shard responds.
      expect(await runtime.settle(session.transact(sell, { isolation, timeout: 200 }))).toBe(250);
    }),
);

test("a transaction that would not run again waits for its copy, and the next one takes another", () =>
  inCluster(UNREPLICATED, async (cluster) => {
    const { runtime } = cluster;
    const { session } = await stopShard(cluster, 0);
    const read = async () => {
      await using tx = session.begin();
      return await READS.get!(tx);
    };
    const first = read().catch((error) => error.code);
    await runtime.elapse(1000);
    expect(await runtime.settle(Promise.race([first, read()]))).toBe(250);
    expect(await runtime.settle(first)).toBe("KHONSU_UNAVAILABLE");
  }));

test("a table with fewer copies is read in the shard of the transaction's partition", () =>
  inCluster(UNREPLICATED, async (cluster) => {
    const { placement, runtime } = cluster;
    const session = cluster.node(placement.replicasOf(2)[0]!).session();
    const fill = async (tx: ClusterTransaction) => {
      await prices(tx).insert({ item: 1, cents: 250 });
      await tx.defineTable("tills", Till);
      await tx.alterTable("prices", { partitions: 4 });
    };
    await runtime.settle(session.transact(fill));
    await runtime.elapse(100);
    cluster.crash(placement.replicasOf(1)[0]!);
    // Partition 11 of 16 is in shard 2, but copy 2 of 4 is in shard 1.
    const shop = [...Array(200).keys()].find((each) => layout.numberOfKey("shop", each) === 11)!;
    const read = (tx: ClusterTransaction) =>
      tx
        .table("tills", Till)
        .get(shop)
        .then(() => READS.get!(tx));
    expect(await runtime.settle(session.transact(read, { timeout: 200 }))).toBe(250);
  }));
