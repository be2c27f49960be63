// Tests that a shard serves while it builds an index (TB-15), and refuses what does not fit into its memory
// (TX-54).

import type { ClusterTransaction, MemoryEstimate } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Dictionary, Field, FixedSizeBinary, FixedSizeList, Int32, Schema, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const Seat = rowType({ id: new Int32(), seat: new Int32() }, { key: "id" });
const ROWS = 30_000;
const seats = Seat.toBatch(Array.from({ length: ROWS }, (_, id) => ({ id, seat: id })));

const index = (tx: ClusterTransaction, key = EVEN) =>
  tx.defineTable(key, { key: "id", indexes: { bySeat: { on: ["seat"], unique: true } } });

const keyIn = ({ placement }: TestCluster, shard: number) =>
  Array.from({ length: 64 }, (_, i) => `t${i}`).find((key) => placement.shardOf(key) === shard)!;

async function loaded(cluster: TestCluster, key = EVEN) {
  const session = cluster.node(1).session();
  await cluster.runtime.settle(session.transact((tx) => tx.defineTable(key, Seat)));
  await cluster.runtime.settle(session.transact(async (tx) => tx.append(key, seats)));
  return session;
}

test("writers continue during a build that outlasts every timeout, and the index has their rows", () =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const session = await loaded(cluster);
    cluster.buildStepMs = 250;
    let [attempts, id, isDone] = [0, 0, false];
    const begun = runtime.now();
    const built = session
      .transact((tx) => index(tx).then(() => attempts++))
      .finally(() => {
        isDone = true;
      });
    for (; !isDone; await runtime.elapse(300)) {
      const row = { id: ++id, seat: -id };
      await runtime.settle(
        session.transact((tx) => tx.table(EVEN, Seat).upsert(row)),
        300,
      );
    }
    await built;
    expect([attempts, runtime.now() - begun > 6000]).toEqual([1, true]);
    const negative = session.transact((tx) =>
      tx
        .table(EVEN)
        .by("bySeat")
        .count({ to: [0] }),
    );
    expect(await runtime.settle(negative)).toBe(id);
  }));

test("a long build is no outage, although another shard frees the locks of its transaction", () =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const session = await loaded(cluster);
    cluster.buildStepMs = 1200;
    const begun = runtime.now();
    const built = session.transact(async (tx) => [tx.write(ODD, batch(1)), await index(tx)]);
    await runtime.elapse(3000);
    await runtime.settle(
      session.transact(async (tx) => tx.write(ODD, batch(2))),
      3000,
    );
    await runtime.settle(built, 120_000);
    expect(runtime.now() - begun).toBeGreaterThan(30_000);
  }));

test("aborts by recovery do not prolong an outage", () =>
  inCluster({ nodes: 9, shards: 3, isOnTime: true }, async (cluster) => {
    const { placement, runtime } = cluster;
    const [lost, ...others] = [1, 0, 2].map((shard) => placement.replicasOf(shard));
    const pairs = lost!.map((spared) => lost!.filter((node) => node !== spared));
    const down = pairs.find((pair) => others.every((nodes) => !pair.every((node) => nodes.includes(node))))!;
    const session = cluster.node(cluster.ids.find((node) => !down.includes(node))!).session();
    const write = () =>
      session.transact((tx) => {
        for (const shard of [0, 1, 2]) tx.write(keyIn(cluster, shard), batch(1));
      });
    await runtime.settle(write());
    for (const node of down) cluster.crash(node);
    await runtime.elapse(3000);
    await expect(runtime.settle(write(), 45_000)).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  }));

test.each([
  [600, [60_000, 20_000, 40_000]],
  [5000, [40_000, 30_000]],
])("one transaction indexes tables in several shards, at %i ms a step", (buildStepMs, sizes) =>
  inCluster({ shards: sizes.length, checkpointEntries: 5000 }, async (cluster) => {
    const { runtime } = cluster;
    const session = cluster.node(1).session();
    const keys = sizes.map((_, shard) => keyIn(cluster, shard));
    for (const [shard, key] of keys.entries()) {
      const rows = Seat.toBatch(Array.from({ length: sizes[shard]! }, (_, id) => ({ id, seat: id })));
      await runtime.settle(session.transact((tx) => tx.defineTable(key, Seat)));
      await runtime.settle(session.transact(async (tx) => tx.append(key, rows)));
    }
    cluster.buildStepMs = buildStepMs;
    const indexAll = async (tx: ClusterTransaction) => {
      for (const key of keys) await index(tx, key);
    };
    await runtime.settle(session.transact(indexAll, { maxRetries: sizes.length }), 1_000_000);
    const counts = session.transact((tx) =>
      Promise.all(keys.map((key) => tx.table(key).by("bySeat").count())),
    );
    expect(await runtime.settle(counts)).toEqual(sizes);
  }),
);

const vectors = new Schema([
  new Field("vector", new FixedSizeList(64, new Field("item", new Int32())), true),
]);
const addVectors = (tx: ClusterTransaction) => tx.defineTable(EVEN, { schema: vectors, key: "id" });
const deleteAll = (tx: ClusterTransaction) => tx.table(EVEN, Seat).deleteRange({});

test.each<[string, "heapBytes" | "bufferBytes", (tx: ClusterTransaction) => Promise<unknown>]>([
  ["an index", "bufferBytes", index],
  ["a new column of vectors", "bufferBytes", addVectors],
  ["the deletion of a range", "heapBytes", deleteAll],
  [
    "a deletion beside a write in another shard",
    "heapBytes",
    async (tx) => [tx.write(ODD, batch(1)), await deleteAll(tx)],
  ],
])("%s that does not fit is refused, and small deletions continue", (_, part, body) => {
  const hasMemoryFor = (estimate: MemoryEstimate) => !isFull || estimate[part] < 2 ** 22;
  let isFull = false;
  return inCluster({ hasMemoryFor }, async (cluster) => {
    const { runtime } = cluster;
    const session = await loaded(cluster);
    isFull = true;
    await expect(runtime.settle(session.transact(body))).rejects.toMatchObject({
      code: "KHONSU_STORAGE_FULL",
      message: expect.stringContaining(`the change of "${EVEN}" needs more memory`),
    });
    const deleteSome = session.transact((tx) => tx.table(EVEN, Seat).deleteRange({ to: [1000] }));
    expect(await runtime.settle(deleteSome)).toBe(1000);
    isFull = false;
    await runtime.settle(session.transact(body));
  });
});

test("few bytes of rows are refused if the nulls of their missing columns do not fit", () =>
  inCluster({ hasMemoryFor: ({ bufferBytes }) => bufferBytes < 2 ** 26 }, async (cluster) => {
    const session = cluster.node(1).session();
    const transact = (body: (tx: ClusterTransaction) => unknown) =>
      cluster.runtime.settle(session.transact(body));
    const image = new Field("image", new FixedSizeBinary(2 ** 16), true);
    await transact((tx) =>
      tx.defineTable(EVEN, { schema: new Schema([...Seat.schema.fields, image]), key: "id" }),
    );
    await expect(transact((tx) => tx.append(EVEN, seats.slice(0, 1000)))).rejects.toMatchObject({
      code: "KHONSU_STORAGE_FULL",
    });
    await transact((tx) => tx.append(EVEN, seats.slice(0, 10)));
    // The keys of a deletion are not completed.
    await transact(async (tx) => {
      for (let id = 0; id < 1000; id++) await tx.table(EVEN).delete(id);
    });
  }));

test("large entries that do not fit together are applied one after the other", () => {
  const estimates: number[] = [];
  const hasMemoryFor = ({ heapBytes }: MemoryEstimate) =>
    estimates.push(heapBytes) > 0 && heapBytes < 2 ** 23;
  return inCluster({ hasMemoryFor }, async (cluster) => {
    const session = await loaded(cluster);
    estimates.length = 0;
    const deletions = [0, 12_000].map((from) =>
      session.transact((tx) => tx.table(EVEN, Seat).deleteRange({ from: [from], to: [from + 12_000] }), {
        isolation: "repeatable-read",
      }),
    );
    expect(await cluster.runtime.settle(Promise.all(deletions))).toEqual([12_000, 12_000]);
    expect(estimates.map((bytes) => bytes < 2 ** 23)).toEqual([true, false, true]);
  });
});

test("builds that do not fit together wait, although a node without a replica tries each replica in turn", () =>
  inCluster(
    { nodes: 4, shards: 1, hasMemoryFor: ({ bufferBytes }) => bufferBytes < 6e6 },
    async (cluster) => {
      const { placement, runtime } = cluster;
      await loaded(cluster);
      await loaded(cluster, ODD);
      const leader = cluster.leaderOf(0)!;
      const session = cluster
        .node([1, 2, 3, 4].find((node) => !placement.replicasOf(0).includes(node))!)
        .session();
      const builds = cluster.node(leader).replicaOf(0)!.log.builds!;
      const start = builds.start.bind(builds);
      const overlaps: boolean[] = [];
      builds.start = (write, versions) => {
        if (!builds.has(write)) overlaps.push(builds.isBuilding);
        start(write, versions);
      };
      cluster.buildStepMs = 200;
      await runtime.settle(
        Promise.all([EVEN, ODD].map((key) => session.transact((tx) => index(tx, key)))),
        200_000,
      );
      expect(overlaps).toEqual([false, false]);
    },
  ));

test.each(["write", "read"])(
  "a change of a row needs memory for the key's index, until a %s builds it",
  (kind) => {
    let isFull = false;
    return inCluster({ hasMemoryFor: () => !isFull }, async (cluster) => {
      const { runtime } = cluster;
      const session = cluster.node(1).session();
      for (let part = 1; part <= 5; part++) {
        const rows = Seat.toBatch(Array.from({ length: ROWS }, (_, i) => ({ id: i - part * ROWS, seat: i })));
        await runtime.settle(session.transact((tx) => tx.append(EVEN, rows)));
      }
      const change = () =>
        runtime.settle(session.transact((tx) => tx.table(EVEN, Seat).upsert({ id: 1, seat: 1 })));
      isFull = true;
      await expect(change()).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
      isFull = false;
      if (kind === "write") await change();
      else
        await runtime.settle(
          cluster
            .node(cluster.leaderOf(cluster.placement.shardOf(EVEN))!)
            .session()
            .transact((tx) => tx.table(EVEN, Seat).get(-1)),
        );
      isFull = true;
      await change();
    });
  },
);

test("rows with a dictionary need more memory if `ignore` may drop some of them", () =>
  inCluster({ hasMemoryFor: () => false }, async (cluster) => {
    const Named = rowType({ id: new Int32(), name: new Dictionary(new Utf8(), new Int32()) }, { key: "id" });
    const session = cluster.node(1).session();
    const upsert = (onConflict: "fail" | "ignore") =>
      session.transact((tx) => {
        for (let id = 0; id < 2000; id++)
          tx.table(EVEN, Named, { onConflict }).upsert({ id, name: "some name" });
      });
    await cluster.runtime.settle(upsert("fail"));
    await expect(cluster.runtime.settle(upsert("ignore"))).rejects.toMatchObject({
      code: "KHONSU_STORAGE_FULL",
    });
  }));

test("a duplicate refuses a unique index without a second build, unless the transaction may not have seen it", () =>
  inCluster({}, async (cluster) => {
    const session = await loaded(cluster);
    const seat = (tx: ClusterTransaction, value: number) =>
      tx.table(EVEN, Seat).upsert({ id: 1, seat: value });
    const run = async () => {
      await using reader = session.begin();
      await reader.table(EVEN, Seat).get(1);
      await index(reader);
      await session.transact((tx) => seat(tx, 2));
      await expect(reader.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
      await cluster.runtime.sleep(500);
      cluster.prepareMs = 3000;
      const begun = cluster.runtime.now();
      const violation = { code: "KHONSU_CONSTRAINT_VIOLATED", index: "bySeat", value: "2" };
      await expect(session.transact(index)).rejects.toMatchObject(violation);
      expect(cluster.runtime.now() - begun).toBeLessThan(1000);
      cluster.prepareMs = 0;
      await session.transact(async (tx) => [seat(tx, 1), await index(tx)]);
    };
    await cluster.runtime.settle(run());
  }));

test("a slow change of two shards that keeps meeting locks gets a claim", () =>
  inCluster({ isOnTime: true, checkpointEntries: 50_000 }, async (cluster) => {
    const { runtime } = cluster;
    await loaded(cluster, ODD);
    const session = await loaded(cluster);
    [cluster.buildStepMs, cluster.prepareMs] = [50, 600];
    let isOver = false;
    const writers = Array.from({ length: 12 }, async (_, id) => {
      const keys = id % 2 === 0 ? [ODD, EVEN] : [EVEN, ODD];
      while (!isOver)
        await session.transact((tx) => keys.map((key) => tx.table(key, Seat).upsert({ id, seat: id })));
    });
    await runtime.elapse(100);
    const built = session.transact((tx) => index(tx).then(() => index(tx, ODD)), { maxRetries: 3 });
    await expect(runtime.settle(built)).resolves.toBeUndefined();
    isOver = true;
    await runtime.settle(Promise.all(writers));
  }));
