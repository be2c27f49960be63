/** The shards that transactions on partitioned tables need (PT-3, PT-6), and reads that are overtaken. */
import { ClusterSession, type ClusterTransaction, type CommitCoordinator } from "@khonsu/cluster";
import { rowType, type ScanOptions } from "@khonsu/core";
import { internalsOf, keyIndexOf, PARTITION_PREFIX, PartitionLayout } from "@khonsu/core/tables";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, inCluster, scanKeys } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { withinLimit } from "../../../testkit/src/simulator/cluster/values/message-limit.ts";
import { LEVELS } from "../../../testkit/src/transaction-suite/tables/families.ts";
import { layoutFaults } from "../../../testkit/src/transaction-suite/tables/shops.ts";
import type { ShardAccess } from "../../src/ports/index.ts";

const SHARDS = 4;
const BY_SHOP = { partitionBy: ["shop"], partitions: SHARDS } as const;
const Shop = rowType({ shop: new Int32(), sold: new Int32() }, { key: "shop", ...BY_SHOP });
const Item = rowType({ item: new Int32() }, { key: "item", partitionBy: [], partitions: SHARDS });
const Visit = rowType(
  { shop: new Int32(), id: new Int32(), day: new Int32() },
  { key: ["shop", "id"], indexes: { byDay: { on: ["shop", "day"] } }, ...BY_SHOP },
);
const Sale = rowType(
  { shop: new Int32(), id: new Int32(), item: new Int32() },
  {
    key: ["shop", "id"],
    references: {
      ofShop: { on: ["shop"], table: "shops", onDelete: "cascade" },
      ofItem: { on: ["item"], table: "items" },
    },
    ...BY_SHOP,
  },
);
/** It knows neither the index nor the partitions. */
const BareVisit = rowType({ shop: new Int32(), id: new Int32(), day: new Int32() }, { key: ["shop", "id"] });

type Body = (tx: ClusterTransaction) => unknown;

/** A shop of each shard. */
const SHOPS = Array.from({ length: SHARDS }, (_, shard) => {
  const layout = PartitionLayout.of("shops", { by: ["shop"], count: SHARDS });
  return [...Array(100).keys()].find((shop) => layout.numberOf(["shop"], [shop]) === shard)!;
});

/** A client outside the nodes, which has not seen any table. */
class Client {
  /** Those that it has sent requests to. */
  readonly used = new Set<number>();
  readonly session: ClusterSession;
  /** Each read waits for its result. */
  beforeRead: (shard: number) => unknown = () => {};

  constructor(cluster: TestCluster, messageBytes = 2 ** 20) {
    const { clock, coordinators, router } = cluster.node(1);
    const shards: ShardAccess = {
      placement: router.placement,
      ask: async (shard, request) => {
        this.used.add(shard);
        if (request.kind === "read") await this.beforeRead(shard);
        return router.ask(shard, request);
      },
    };
    const coordinator: CommitCoordinator = {
      commit: (id, requests) => {
        for (const shard of requests.keys()) this.used.add(shard);
        return coordinators.commit(id, requests);
      },
      recover: coordinators.recover.bind(coordinators),
    };
    const limited = withinLimit(coordinator, messageBytes);
    this.session = new ClusterSession({ shards, coordinator: limited, clock, runtime: cluster.runtime });
  }
}

async function openShops(tx: ClusterTransaction): Promise<void> {
  await tx.defineTable("shops", Shop);
  await tx.defineTable("items", Item);
  await tx.defineTable("visits", Visit);
  await tx.defineTable("sales", Sale);
  tx.table("items", Item).upsert({ item: 1 });
  for (const shop of SHOPS) tx.table("shops", Shop).upsert({ shop, sold: 0 });
}

function bodiesOf(shop: number, id: number): Record<string, Body> {
  const visit = { shop, id, day: 1 };
  return {
    "blind upsert": (tx) => tx.table("visits", Visit).upsert(visit),
    update: (tx) => tx.table("visits", Visit).update([shop, id], { day: 2 }),
    page: (tx) => tx.table("visits", Visit).page({ from: [shop, 0], to: [shop, 99] }),
    "index count": (tx) =>
      tx
        .table("visits", Visit)
        .by("byDay")
        .count({ prefix: [shop] }),
    "no row type": async (tx) => {
      await tx.table("shops", Shop).get(shop);
      await tx.table("visits").update([shop, id], { day: 3 });
    },
    "batch upsert": (tx) => tx.upsert("visits", Visit.toBatch([visit])),
    "range deletion": (tx) => tx.table("visits", Visit).deleteRange({ prefix: [shop] }),
    append: (tx) => tx.append("visits", Visit.toBatch([visit])),
    "blind deletion": (tx) => tx.table("visits", Visit).delete([shop, id]),
    child: (tx) => tx.table("sales", Sale).insert({ shop, id, item: 1 }),
    children: (tx) => tx.append("sales", Sale.toBatch([{ shop, id: id + 50, item: 1 }])),
    "parent and copy": async (tx) => {
      await tx.table("shops", Shop).update(shop, { sold: id });
      await Promise.all([tx.table("items", Item).get(1), tx.table("items", Item).page(), tx.read("items")]);
    },
    cascade: (tx) => tx.table("shops", Shop).delete(shop),
    parent: (tx) => tx.table("shops", Shop).insert({ shop, sold: 0 }),
  };
}

test("PT-3, PT-6: a transaction within one shop sends requests to no other shard", () =>
  inCluster({ shards: SHARDS }, async (cluster) => {
    const { runtime } = cluster;
    const client = new Client(cluster);
    await runtime.settle(client.session.transact(openShops));
    const others: string[] = [];
    for (const [shard, shop] of SHOPS.entries()) {
      const isolation = LEVELS[shard % LEVELS.length]!;
      for (const [name, body] of Object.entries(bodiesOf(shop, 1))) {
        client.used.clear();
        await runtime.settle(client.session.transact(body, { isolation, maxRetries: 0 }));
        if ([...client.used].join() !== `${shard}`) others.push(`${name} in ${shard}: ${[...client.used]}`);
      }
    }
    expect(others).toEqual([]);
  }));

test("PT-6: while a shard is down, the other partitions serve, and a range over all of them fails", () =>
  inCluster({ nodes: SHARDS, shards: SHARDS, replicas: 1 }, async (cluster) => {
    const { placement, runtime } = cluster;
    await runtime.settle(cluster.node(1).session().transact(openShops));
    const [down] = placement.replicasOf(placement.shardOf("visits")) as [number];
    // This node knows the visits only from their row type.
    const through = cluster.ids.find((id) => id !== down && id !== 1)!;
    const session = cluster.node(through).session();
    await runtime.settle(session.transact(bodiesOf(SHOPS[0]!, 9).child!));
    cluster.crash(down);
    const run = (body: Body) => runtime.settle(session.transact(body, { maxRetries: 0, timeout: 20_000 }));
    const left = SHOPS.filter((_, shard) => !placement.replicasOf(shard).includes(down));
    expect(left.length).toBeGreaterThan(0);
    for (const shop of left) for (const body of Object.values(bodiesOf(shop, 1))) await run(body);
    const wide: Body[] = [
      (tx) => tx.table("visits", Visit).page({ limit: 1 }),
      (tx) => tx.table("visits", Visit).count(),
      (tx) => tx.read("shops"),
    ];
    for (const body of wide)
      await expect(run(body)).rejects.toMatchObject({ cause: { code: "KHONSU_UNAVAILABLE" } });
  }));

/** Looks up shops by their keys, as a statement of SQL does. */
async function lookUpShops(tx: ClusterTransaction, shops: readonly number[]): Promise<unknown[]> {
  const table = internalsOf(tx).batchTable("shops");
  const wanted = Shop.toBatch(shops.map((shop) => ({ shop, sold: 0 })));
  const found = await table.matching((await table.metadata())!, keyIndexOf("shop"), wanted);
  return Shop.rows(found).map(({ shop }) => shop);
}

test("PT-13: a lookup of SQL sends one read to the partition of its row, and none to another", () =>
  inCluster({ shards: SHARDS }, async (cluster) => {
    await cluster.runtime.settle(cluster.node(1).session().transact(openShops));
    const ofMarker = cluster.placement.shardOf("shops");
    for (const [shard, shop] of SHOPS.entries()) {
      const client = new Client(cluster);
      const reads: number[] = [];
      client.beforeRead = (each) => void reads.push(each);
      const found = client.session.transact((tx) => lookUpShops(tx, [shop]));
      expect(await cluster.runtime.settle(found)).toEqual([shop]);
      expect(reads).toEqual([ofMarker, shard]);
    }
  }));

const CHANGES: [string, Body, readonly number[]][] = [
  [
    "has got an index",
    (tx) => tx.defineTable("shops", { key: "shop", indexes: { bySold: { on: ["sold"] } } }),
    SHOPS.slice(1),
  ],
  ["was dropped", (tx) => tx.delete("shops"), []],
];

test.each(CHANGES)("under read committed SQL looks up rows of a table that %s", (_, change, expected) =>
  inCluster({ nodes: 1, shards: SHARDS }, async (cluster) => {
    const { session } = new Client(cluster);
    const steps = async () => {
      await session.transact((tx) => {
        for (const shop of SHOPS) tx.table("shops", Shop).upsert({ shop, sold: 0 });
      });
      await using tx = session.begin({ isolation: "read-committed" });
      await lookUpShops(tx, SHOPS.slice(0, 1));
      await cluster.node(1).session().transact(change);
      return await lookUpShops(tx, SHOPS.slice(1));
    };
    expect(await cluster.runtime.settle(steps())).toEqual(expected);
  }),
);

test("PT-4: a read that is overtaken by the creation of its table finds no corruption", () =>
  inCluster({ shards: SHARDS }, async (cluster) => {
    const client = new Client(cluster);
    const ofMarker = cluster.placement.shardOf("visits");
    const shop = SHOPS.find((_, shard) => shard !== ofMarker)!;
    let reads = 0;
    const body: Body = async (tx) => {
      const created = Promise.withResolvers<void>();
      client.beforeRead = (shard) => shard === ofMarker && ++reads === 1 && created.promise;
      const reading = tx.table("visits", Visit).get([shop, 1]);
      await cluster.runtime.sleep(50);
      await tx.defineTable("visits", Visit);
      created.resolve();
      return reading;
    };
    expect(await cluster.runtime.settle(client.session.transact(body))).toBeUndefined();
  }));

const Remark = rowType(
  { shop: new Int32(), id: new Int32() },
  {
    key: ["shop", "id"],
    references: { ofVisit: { on: ["shop", "id"], table: "visits", onDelete: "cascade" } },
  },
);
const CONVERSIONS = [{ partitions: 2 }, { partitionBy: ["id"] }, { partitionBy: null }];

test.each(["client", "node"].flatMap((where) => CONVERSIONS.map((change) => [where, change] as const)))(
  "PT-4: a delete in a %s under read committed finds its row after the conversion %j",
  (where, change) =>
    inCluster({ nodes: 1, shards: 2 }, async (cluster) => {
      const other = cluster.node(1).session();
      const session = where === "node" ? cluster.node(1).session() : new Client(cluster).session;
      const Partitioned = rowType(
        { shop: new Int32(), id: new Int32() },
        { key: ["shop", "id"], ...BY_SHOP },
      );
      const Bare = rowType({ shop: new Int32(), id: new Int32() }, { key: ["shop", "id"] });
      const [shop, id] = [SHOPS[0]!, SHOPS[1]!];
      const fill: Body = async (tx) => {
        await tx.defineTable("visits", Partitioned);
        await tx.defineTable("remarks", Remark);
        await tx.table("visits", Bare).insert({ shop, id });
        await tx.table("remarks", Remark).insert({ shop, id });
      };
      await cluster.runtime.settle(other.transact(fill));
      let attempts = 0;
      const remove: Body = async (tx) => {
        await tx.table("visits", Bare).get([shop, -1]);
        if (++attempts === 1) await other.transact((rival) => rival.alterTable("visits", change));
        await tx.table("visits", Bare).delete([shop, id]);
      };
      await cluster.runtime.settle(session.transact(remove, { isolation: "read-committed" }));
      const count: Body = (tx) =>
        Promise.all(["visits", "remarks"].map((name) => tx.table(name, Bare).count()));
      expect(await cluster.runtime.settle(other.transact(count))).toEqual([0, 0]);
    }),
);

test("TX-34: a node that is cut off serves stale reads of partitions, also to a client that has seen none", () =>
  inCluster({ shards: SHARDS }, async (cluster) => {
    const { runtime } = cluster;
    await runtime.settle(cluster.node(2).session().transact(openShops));
    const shop = SHOPS[2]!;
    const reads: [Body, unknown][] = [
      [(tx) => tx.table("shops", Shop).get(shop), { shop, sold: 0 }],
      [(tx) => tx.table("shops").get(shop), { shop, sold: 0 }],
      [(tx) => tx.table("shops", Shop).count(), SHARDS],
      [async (tx) => (await tx.read("shops"))?.numRows, SHARDS],
      [async (tx) => (await tx.table("items").page()).rows, [{ item: 1 }]],
    ];
    const session = cluster.node(1).session();
    // The versions of the shards have to be known, as for any declared table.
    await runtime.settle(session.transact((tx) => tx.table("visits", Visit).count()));
    await runtime.elapse(2000);
    cluster.isolate(1);
    await runtime.elapse(2000);
    const options = { readOnly: true, consistency: "available", timeout: 1000 } as const;
    for (const [body, expected] of reads)
      expect(await runtime.settle(session.transact(body, options)), `${body}`).toEqual(expected);
  }));

test("PT-10: a table that exceeds a message is converted", () =>
  inCluster({ shards: SHARDS, messageBytes: 2 ** 15 }, async (cluster) => {
    const { session } = new Client(cluster, 2 ** 15);
    const run = (body: Body) => cluster.runtime.settle(session.transact(body));
    const rows = Array.from({ length: 16_000 }, (_, id) => ({ shop: id % 11, id, day: 0 }));
    await run((tx) => tx.defineTable("visits", BareVisit));
    await run((tx) => tx.append("visits", Visit.toBatch(rows)));
    for (const options of [BY_SHOP, { partitionBy: [], partitions: 2 }, { partitionBy: null }]) {
      await run((tx) => tx.alterTable("visits", options));
      await run((tx) => tx.upsert("visits", Visit.toBatch(rows)));
      expect(await run((tx) => layoutFaults(tx, "visits"))).toEqual([]);
      expect(await run((tx) => tx.table("visits", BareVisit).count())).toBe(rows.length);
    }
  }));

test("PT-8: a scan that continues after an ordinary key with the reserved prefix shows no partition", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    // They fill more than a page, and sort before the partitions.
    const keys = Array.from({ length: 300 }, (_, i) => `${PARTITION_PREFIX}a${1000 + i}`);
    const fill: Body = async (tx) => {
      await tx.defineTable("shops", Shop);
      for (const key of keys) tx.write(key, batch(1));
    };
    await cluster.runtime.settle(session.transact(fill));
    const scan = (options?: ScanOptions) =>
      cluster.runtime.settle(session.transact((tx) => scanKeys(tx, options)));
    expect(await scan()).toEqual([...keys, "shops"]);
    expect(await scan({ from: keys.at(-1)! })).toEqual([keys.at(-1), "shops"]);
    expect(await scan({ prefix: PARTITION_PREFIX })).toHaveLength(keys.length + SHARDS);
  }));
