/** The ranges that partitions have of a sequence (TB-31, TB-32). */
import { backup, type ClusterSession, type ClusterTransaction, restore } from "@khonsu/cluster";
import { rowType, serial } from "@khonsu/core";
import { internalsOf, PARTITION_PREFIX, PartitionLayout, RANGES, SEQUENCES } from "@khonsu/core/tables";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster, migration, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const PARTITIONS = 4;
const KEY = ["shop", "id"] as const;
const Order = rowType(
  { shop: new Int32(), id: serial(), n: new Int32() },
  { key: KEY, partitionBy: ["shop"], partitions: PARTITIONS },
);
const Given = rowType({ shop: new Int32(), id: new Int32(), n: new Int32() }, { key: KEY });
const Omitted = rowType({ shop: new Int32(), n: new Int32() }, { key: "n" });
const Mark = rowType({ id: new Utf8(), next: new Float64() }, { key: "id" });
const layout = PartitionLayout.of("orders", { by: ["shop"], count: PARTITIONS });
/** A shop of each partition. */
const SHOPS = layout.keys.map(
  (_, number) => [...Array(100).keys()].find((shop) => layout.numberOf(["shop"], [shop]) === number)!,
);
const UNREPLICATED = { nodes: PARTITIONS, shards: PARTITIONS, replicas: 1 };
/** The size of a range, given that the table has 4 partitions. */
const RANGE = 2 ** 20;

type Body<T> = (tx: ClusterTransaction) => T;

/** A process with blocks of its own. */
class Writer {
  readonly session: ClusterSession;
  readonly #cluster: TestCluster;

  constructor(cluster: TestCluster, session = outsideSession(cluster)) {
    this.#cluster = cluster;
    this.session = session;
  }

  run<T>(body: Body<T>): Promise<Awaited<T>> {
    const options = { timeout: 2000 };
    return this.#cluster.runtime.settle(this.session.transact(body, options)) as Promise<Awaited<T>>;
  }

  async insert(shop: number): Promise<number> {
    return (await this.run((tx) => tx.table("orders", Order).insert({ shop, n: 0 })))[1];
  }

  /** Writes a row with this id, and deletes it. */
  async useUp(shop: number, id: number): Promise<void> {
    await this.run((tx) => tx.table("orders", Order).insert({ shop, id, n: 0 }));
    await this.run((tx) => tx.table("orders", Order).delete([shop, id]));
  }

  /** The first of so many values, which no row gets. */
  draw(shop: number, count: number): Promise<number> {
    return this.run(async (tx) => {
      await tx.table("orders", Order).get([shop, 0]);
      return internalsOf(tx).batchTable("orders").nextValues("id", count);
    });
  }
}

/** Every partition has its first range afterwards. */
async function openOrders(cluster: TestCluster): Promise<Writer> {
  const writer = new Writer(cluster);
  await writer.run((tx) => tx.defineTable("orders", Order));
  expect(await writer.insert(SHOPS[2]!)).toBe(1);
  await cluster.runtime.elapse(500);
  return writer;
}

const nodeOf = ({ placement }: TestCluster, shard: number) => placement.replicasOf(shard)[0]!;

/** Stops the shard of the table's mark. Returns a writer on another node, and the shops that are left. */
function stopMarks(cluster: TestCluster) {
  const down = nodeOf(cluster, cluster.placement.shardOf(SEQUENCES));
  const shops = SHOPS.filter((_, shard) => nodeOf(cluster, shard) !== down);
  const writer = new Writer(cluster, cluster.node(cluster.ids.find((id) => id !== down)!).session());
  cluster.crash(down);
  return { shops, writer };
}

test("TB-31: without the shard of the marks, a new process writes partitions that have had no row", () =>
  inCluster(UNREPLICATED, async (cluster) => {
    await openOrders(cluster);
    const { shops, writer } = stopMarks(cluster);
    const ids: number[] = [];
    for (const shop of shops) {
      for (let i = 0; i < 40; i++) ids.push(await writer.insert(shop));
      const rows = Omitted.toBatch(Array.from({ length: 3000 }, (_, n) => ({ shop, n })));
      await writer.run((tx) => tx.append("orders", rows));
      await writer.run((tx) => tx.table("orders", Order).upsert({ shop, id: ids.at(-1)!, n: 1 }));
    }
    expect(new Set(ids).size).toBe(40 * shops.length);
  }));

test("TB-31: a partition takes its next range in advance, and needs no mark to rewrite its rows", () =>
  inCluster(UNREPLICATED, async (cluster) => {
    const first = await openOrders(cluster);
    const ids = new Map<number, number>();
    for (const shop of SHOPS) {
      ids.set(shop, await first.insert(shop));
      await first.draw(shop, 0.75 * RANGE);
    }
    await cluster.runtime.elapse(500);
    const { shops, writer } = stopMarks(cluster);
    for (const shop of shops) {
      await writer.run((tx) => tx.table("orders", Order).upsert({ shop, id: ids.get(shop)!, n: 1 }));
      expect(await writer.draw(shop, RANGE / 2)).toBeGreaterThan(PARTITIONS * RANGE);
    }
  }));

test("TB-29: a sequence that was raised above its rows needs the shard of the marks no more", () =>
  inCluster(UNREPLICATED, async (cluster) => {
    const first = new Writer(cluster);
    await first.run((tx) => tx.write("orders", Given.toBatch(SHOPS.map((shop) => ({ shop, id: 7, n: 0 })))));
    await first.run((tx) => tx.defineTable("orders", Order));
    expect(await first.insert(SHOPS[0]!)).toBe(8);
    await cluster.runtime.elapse(500);
    const { shops, writer } = stopMarks(cluster);
    await writer.run((tx) => tx.table("orders", Order).delete([shops[0]!, 7]));
    expect(await writer.insert(shops[0]!)).toBeGreaterThan(8);
  }));

test("TB-31: values are unique among concurrent writers, and beside one that knows only the table's mark", () =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const first = new Writer(cluster);
    await first.run((tx) => tx.defineTable("orders", Order));
    const [sequence] = (await first.run((tx) => tx.describeTable("orders")))!.rules!.defaults;
    const { id } = sequence as { id: string };
    const insertAll = async (session: ClusterSession) => {
      const ids: number[] = [];
      for (let i = 0; i < 24; i++) {
        const row = { shop: SHOPS[i % PARTITIONS]!, n: 0 };
        ids.push((await session.transact((tx) => tx.table("orders", Order).insert(row)))[1]);
      }
      return ids;
    };
    const reserveAll = async (session: ClusterSession) => {
      const ids: number[] = [];
      const reserve: Body<Promise<number>> = async (tx) => {
        const next = (await tx.table(SEQUENCES, Mark).get(id))?.next ?? 1;
        tx.table(SEQUENCES, Mark).upsert({ id, next: next + 1 });
        return next;
      };
      for (let i = 0; i < 24; i++) ids.push(await session.transact(reserve));
      return ids;
    };
    const all = [insertAll, insertAll, insertAll, reserveAll].map((each) => each(outsideSession(cluster)));
    await migration(cluster, { kind: "split", shard: 0 });
    const ids = (await runtime.settle(Promise.all(all))).flat();
    ids.push(...(await runtime.settle(insertAll(outsideSession(cluster)))));
    expect(new Set(ids).size).toBe(ids.length);
    expect(Math.min(...ids)).toBe(1);
  }));

test("TB-32: an explicit value raises the range that has it, whichever partition gets the row", () =>
  inCluster({}, async (cluster) => {
    await openOrders(cluster);
    const [owner, other] = [SHOPS[2]!, SHOPS[0]!];
    const ofOther = await new Writer(cluster).insert(other);
    await new Writer(cluster).useUp(other, 500);
    expect(await new Writer(cluster).insert(owner)).toBe(501);
    // The largest value is in another range, or in none.
    const rows = [900, ofOther + 50, 10 ** 9].map((id) => ({ shop: SHOPS[1]!, id, n: 0 }));
    await new Writer(cluster).run((tx) => tx.append("orders", Given.toBatch(rows)));
    expect(await new Writer(cluster).insert(owner)).toBe(901);
    expect(await new Writer(cluster).insert(other)).toBe(ofOther + 51);
  }));

test("TB-32: an upload raises the ranges that have its values, and uses up no other", () =>
  inCluster({}, async (cluster) => {
    const { session } = await openOrders(cluster);
    const rows = Array.from({ length: 5000 }, (_, i) => ({ shop: SHOPS[i % PARTITIONS]!, id: 2 + i, n: 0 }));
    rows.push({ shop: 1, id: 10 ** 9, n: 0 });
    const load = async () => {
      const upload = await session.upload("orders", [Given.toBatch(rows)], {
        inlineBytes: 0,
        mode: "append",
      });
      await session.transact((tx) => tx.load(upload, { mode: "append" }));
    };
    await cluster.runtime.settle(load());
    const next = await new Writer(cluster).insert(SHOPS[2]!);
    expect(next).toBeGreaterThan(5001);
    expect(next).toBeLessThan(RANGE);
    expect(await new Writer(cluster).insert(SHOPS[0]!)).toBeLessThan(PARTITIONS * RANGE);
  }));

test("TB-32: a table that gets its former partitions again does not continue their ranges", () =>
  inCluster({}, async (cluster) => {
    const writer = await openOrders(cluster);
    await writer.run((tx) => tx.alterTable("orders", { partitionBy: null }));
    await new Writer(cluster).useUp(SHOPS[2]!, 2);
    await writer.run((tx) => tx.alterTable("orders", { partitionBy: ["shop"], partitions: PARTITIONS }));
    expect(await new Writer(cluster).insert(SHOPS[2]!)).toBeGreaterThan(PARTITIONS * RANGE);
  }));

test("TB-32: a restore repeats no value that was generated before or after its backup", async () => {
  const chunks: Uint8Array[] = [];
  const restoreIn = (cluster: TestCluster, resume: boolean) =>
    cluster.runtime.settle(
      restore(
        outsideSession(cluster),
        async function* () {
          yield* chunks;
        },
        { resume },
      ),
    );
  await inCluster({}, async (cluster) => {
    const writer = await openOrders(cluster);
    await cluster.runtime.settle(backup(writer.session, { write: async (bytes) => void chunks.push(bytes) }));
    // Only the partition knows that these were generated.
    await writer.draw(SHOPS[2]!, 2 * RANGE);
    const last = await writer.insert(SHOPS[2]!);
    await writer.run((tx) => {
      for (const key of ["orders", SEQUENCES]) tx.delete(key);
    });
    await restoreIn(cluster, false);
    for (const shop of SHOPS) expect(await new Writer(cluster).insert(shop)).toBeGreaterThan(last);
  });
  await inCluster({ shards: 3 }, async (cluster) => {
    await restoreIn(cluster, false);
    const writer = new Writer(cluster);
    const prefix = PARTITION_PREFIX + RANGES;
    expect(await writer.run((tx) => internalsOf(tx).listTables({ prefix }))).toEqual([]);
    expect(await writer.insert(SHOPS[2]!)).toBeGreaterThan(PARTITIONS * RANGE);
  });
});

test("TB-20: a transaction that has listed all partitions does not conflict with its own range", () =>
  inCluster({}, async (cluster) => {
    const session = outsideSession(cluster);
    const create: Body<unknown> = async (tx) => {
      await internalsOf(tx).listTables({ prefix: PARTITION_PREFIX });
      return tx.table("orders", Order).insert({ shop: 1, n: 0 });
    };
    expect(await cluster.runtime.settle(session.transact(create, { maxRetries: 0 }))).toEqual([1, 1]);
  }));

test("TB-31: stored marks of format 1 are continued, with or without ranges", () =>
  inCluster({}, async (cluster) => {
    const writer = new Writer(cluster);
    await writer.run((tx) => tx.defineTable("orders", Order));
    const [sequence] = (await writer.run((tx) => tx.describeTable("orders")))!.rules!.defaults;
    const { id } = sequence as { id: string };
    const Ranges = rowType({ id: new Utf8(), next: new Float64(), ranges: new Utf8() }, { key: "id" });
    await writer.run((tx) => {
      tx.table("khonsu.sequences.v1", Mark).upsert({ id, next: 9_000_000 });
      tx.table("khonsu.sequences.v1", Mark).upsert({ id: `${id}/range/4/1/100`, next: 1_000_100 });
      tx.table("\0khonsu\0khonsu.ranges.v1\x004.1", Ranges).upsert({
        id,
        next: 150,
        ranges: "[[100,1000100]]",
      });
    });
    expect(await writer.insert(SHOPS[1]!)).toBe(150);
    await new Writer(cluster).useUp(SHOPS[0]!, 170);
    expect(await new Writer(cluster).insert(SHOPS[1]!)).toBe(171);
    expect(await writer.insert(SHOPS[0]!)).toBe(9_000_000);
  }));
