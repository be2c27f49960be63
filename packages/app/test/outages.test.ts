/** AP-56 to AP-59: what an app with partitioned tables keeps doing while one shard is down. */
import { rowType, serial, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { PartitionLayout } from "@khonsu/core/tables";
import { expect, test } from "vitest";
import { z } from "zod";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { newCallId } from "../src/call-id.ts";
import { app, type Migration, startApp } from "../src/index.ts";
import { cancelJobs, findJobs, pauseJobs, resumeJobs, retryJobs } from "../src/jobs/job-admin.ts";
import { copySettings } from "../src/jobs/job-settings.ts";
import { jobTable } from "../src/jobs/job-table.ts";
import { resultOf } from "../src/reply.ts";
import type { QueryState } from "../src/watch/query-state.ts";
import { start, wallClockOf } from "./stores.ts";

const SHARDS = [0, 1, 2];
const Till = rowType({ shop: new Int32(), cents: new Int32() }, { key: "shop", partitionBy: ["shop"] });
const Order = rowType({ shop: new Int32(), id: serial() }, { key: ["shop", "id"], partitionBy: ["shop"] });
const Price = rowType({ sku: new Utf8(), cents: new Int32() }, { key: "sku", partitionBy: [] });
const tables = { tills: Till, orders: Order, prices: Price };
const layout = PartitionLayout.of("tills", { by: ["shop"], count: 16 });
const FILL: Migration<typeof tables> = {
  name: "fill",
  run: (context) => context.tables.prices.insert({ sku: "tea", cents: 1 }),
};

function shopApp({ migrations = [FILL], route = "tills({shop})" } = {}) {
  const { define, mutation, query } = app({ tables, migrations });
  const ofShop = { access: "public", route, args: z.object({ shop: z.int() }) } as const;
  const sell = mutation({
    ...ofShop,
    async run({ tables }, { shop }) {
      const cents = ((await tables.tills.get(shop))?.cents ?? 0) + (await tables.prices.get("tea"))!.cents;
      await tables.orders.insert({ shop });
      tables.tills.upsert({ shop, cents });
      return cents;
    },
  });
  const tip = mutation({
    ...ofShop,
    access: "internal",
    run: ({ tables }, { shop }) => tables.tills.upsert({ shop, cents: 100 }),
  });
  return define({
    sell,
    tip,
    tipLater: mutation({
      ...ofShop,
      run: ({ jobs }, { shop }) => jobs.add(tip, { shop }, { afterMs: 60_000 }),
    }),
    till: query({
      ...ofShop,
      run: async ({ tables }, { shop }) => (await tables.tills.get(shop))?.cents ?? 0,
    }),
    price: query({ ...ofShop, run: async ({ tables }) => (await tables.prices.get("tea"))!.cents }),
    priceCount: query({ access: "public", run: ({ tables }) => tables.prices.count() }),
    total: query({
      access: "public",
      run: async ({ tables }) => (await tables.tills.page()).rows.reduce((sum, { cents }) => sum + cents, 0),
    }),
  });
}

/** Three nodes with one shard each. The app runs on that of the shard after `down`. */
async function open(down: number) {
  const nodes = await TestCluster.open({ seed: 1, nodes: 3, shards: 3, replicas: 1 });
  const { placement, runtime } = nodes;
  const [own, other] = [(down + 1) % 3, down].map((shard) => placement.replicasOf(shard)[0]!) as [
    number,
    number,
  ];
  const shopIn = (shard: number) =>
    [...Array(100).keys()].find(
      (shop) => placement.shardOf(layout.keys[layout.numberOfKey("shop", shop)!]!) === shard,
    )!;
  return {
    runtime,
    shop: shopIn((down + 1) % 3),
    /** In the third shard, which stays up too. */
    remoteShop: shopIn((down + 2) % 3),
    get store() {
      return nodes.node(own).session();
    },
    stopShard: () => nodes.crash(other),
    startShard: () => runtime.settle(nodes.start(other)),
    restartNode: () => runtime.settle(nodes.start(own)),
    /** The result, and how long it took. */
    async timed<T>(call: Promise<T>): Promise<[T, number]> {
      const startedAt = runtime.now();
      return [await runtime.settle(call), runtime.now() - startedAt];
    },
    [Symbol.dispose]: () => nodes.close(),
  };
}

function shown() {
  const states: unknown[] = [];
  const listener = ({ connected, data, error }: QueryState<number>) =>
    void states.push(error ?? (connected ? data : `stale ${data}`));
  return { states, listener };
}

test.each(SHARDS)(
  "AP-56: without shard %i, a stale subscription says so and delays no other",
  async (down) => {
    using subject = await open(down);
    const { runtime, shop } = subject;
    const page = (await start(shopApp(), subject)).running.as({ id: "ann" });
    const [till, price, total] = [shown(), shown(), shown()];
    await runtime.settle(page.sell({ shop }));
    page.till.subscribe({ shop }, till.listener);
    page.price.subscribe({ shop }, price.listener);
    page.total.subscribe(undefined, total.listener);
    await runtime.elapse(1000);
    subject.stopShard();
    for (let sold = 2; sold <= 40; sold++) {
      const [, ms] = await subject.timed(page.sell({ shop }));
      expect([till.states.at(-1), ms < (sold === 2 ? 2500 : 100)], `${ms} ms`).toEqual([sold, true]);
      await runtime.elapse(1000);
    }
    await subject.startShard();
    await runtime.elapse(3000);
    expect([price.states, total.states]).toEqual([[1], [1, "stale 1", 40]]);
    await runtime.settle(page.sell({ shop }));
    expect(total.states.at(-1)).toBe(41);
  },
);

test("AP-56: a subscription that begins in an outage delays only the first reply", async () => {
  using subject = await open(0);
  const { runtime, shop } = subject;
  const page = (await start(shopApp(), subject)).running.as({ id: "ann" });
  await runtime.settle(page.sell({ shop }));
  await runtime.elapse(1000);
  subject.stopShard();
  const total = shown();
  page.total.subscribe(undefined, total.listener);
  expect((await subject.timed(page.sell({ shop })))[1]).toBeLessThan(2500);
  expect((await subject.timed(page.sell({ shop })))[1]).toBeLessThan(100);
  await subject.startShard();
  await runtime.elapse(3000);
  expect(total.states).toEqual(["stale undefined", 3]);
});

test("AP-56: a stale subscription whose data has not changed says when it is current again", async () => {
  using subject = await open(0);
  const { runtime } = subject;
  const page = (await start(shopApp(), subject)).running.as({ id: "ann" });
  const total = shown();
  page.total.subscribe(undefined, total.listener);
  await runtime.elapse(1000);
  subject.stopShard();
  await runtime.elapse(40_000);
  await subject.startShard();
  await runtime.elapse(3000);
  expect(total.states).toEqual([0, "stale 0", 0]);
});

test("AP-56: a subscription without a route moves to another copy of its table", async () => {
  using subject = await open(0);
  const page = (await start(shopApp(), subject)).running.as({ id: "ann" });
  const count = shown();
  page.priceCount.subscribe(undefined, count.listener);
  await subject.runtime.elapse(1000);
  subject.stopShard();
  await subject.runtime.elapse(40_000);
  expect(count.states).toEqual([1, "stale 1", 1]);
});

function saleOf(subject: Parameters<typeof wallClockOf>[0], shop: number) {
  const caller = { kind: "anonymous" } as const;
  return { name: "sell", args: JSON.stringify({ shop }), caller, id: newCallId(wallClockOf(subject)) };
}

test.each(SHARDS)(
  "AP-58, AP-59: without shard %i, the app restarts, and its calls and jobs run",
  async (down) => {
    using subject = await open(down);
    const { remoteShop, runtime, shop } = subject;
    const first = (await start(shopApp(), subject)).running;
    // Neither the row types nor the routes have this number.
    await runtime.settle(subject.store.transact((tx) => tx.alterTable("prices", { partitions: 8 })));
    const sale = saleOf(subject, shop);
    expect(resultOf(await runtime.settle(first.respond(sale)))).toBe(1);
    await runtime.elapse(1000);
    subject.stopShard();
    await runtime.settle(first.anonymous.tipLater({ shop }));
    await subject.restartNode();
    const startedAt = runtime.now();
    const { events, running } = await start(shopApp(), subject);
    expect([events[0], runtime.now() - startedAt < 4000]).toEqual([{ kind: "resumed" }, true]);
    // AP-7 holds across the restart.
    expect(resultOf(await runtime.settle(running.respond(sale)))).toBe(1);
    expect(resultOf(await runtime.settle(running.respond(saleOf(subject, shop))))).toBe(2);
    await runtime.settle(running.anonymous.tipLater({ shop: remoteShop }));
    await runtime.elapse(61_000);
    for (const each of [shop, remoteShop])
      expect(await runtime.settle(running.anonymous.till({ shop: each }))).toBe(100);
  },
);

test.each(SHARDS)("AP-58: without shard %i, a restart keeps the outcomes of a former route", async (down) => {
  using subject = await open(down);
  const { remoteShop, runtime, shop } = subject;
  const former = (await start(shopApp({ route: `tills(${remoteShop})` }), subject)).running;
  const sale = saleOf(subject, shop);
  expect(resultOf(await runtime.settle(former.respond(sale)))).toBe(1);
  await start(shopApp(), subject);
  await runtime.elapse(1000);
  subject.stopShard();
  await subject.restartNode();
  const { running } = await start(shopApp(), subject);
  expect(resultOf(await runtime.settle(running.respond(sale)))).toBe(1);
});

test("AP-58: a version with a new migration waits for the shard", async () => {
  using subject = await open(0);
  const { runtime } = subject;
  await runtime.settle((await start(shopApp(), subject)).running.close());
  subject.stopShard();
  const changed = shopApp({ migrations: [FILL, { name: "next", run() {} }] });
  await expect(runtime.settle(startApp(changed, subject.store, { runtime }), 300_000)).rejects.toMatchObject({
    code: "KHONSU_UNAVAILABLE",
  });
});

test("AP-58: while all shards are up, an unchanged app declares its tables again", async () => {
  using subject = await open(0);
  const { runtime, shop } = subject;
  await start(shopApp(), subject);
  await runtime.settle(subject.store.transact((tx) => tx.delete("tills")));
  const { events, running } = await start(shopApp(), subject);
  expect([events, await runtime.settle(running.anonymous.sell({ shop }))]).toEqual([[], 1]);
});

test("AP-58: a stored deployment of format 1 is resumed", async () => {
  using subject = await open(0);
  const { runtime, shop } = subject;
  await runtime.settle((await start(shopApp(), subject)).running.close());
  const route = "\0khonsu\x0016 tills({shop})";
  const value = JSON.stringify({
    declarations: "1f82a41dd31b2c22e72e204bfdd18abc78ec6199c43fc6392358c6eb47ba83bb",
    partitions: Object.entries({ tills: 16, orders: 16, prices: 0 }),
    routes: ["sell", "tip", "tipLater"].map((name) => [name, [[0, route]]]),
  });
  const Stored = rowType({ name: new Utf8(), value: new Utf8() }, { key: "name" });
  const replace = (tx: TransactionContext) => {
    for (let number = 0; number < 16; number++)
      tx.table(`\0khonsu\0khonsu.deployment.v1\x0016.${number}`, Stored).upsert({ name: "last", value });
  };
  await runtime.settle(subject.store.transact(replace));
  await runtime.elapse(1000);
  subject.stopShard();
  const { running } = await start(shopApp(), subject);
  expect(await runtime.settle(running.anonymous.till({ shop }))).toBe(0);
});

test.each(SHARDS)("AP-54: without shard %i, an operator controls the jobs of the others", async (down) => {
  using subject = await open(down);
  const { remoteShop, runtime, shop, store } = subject;
  const settle = <T>(promise: Promise<T>) => runtime.settle(promise, 3_600_000);
  const { running } = await start(shopApp(), subject);
  const [, id] = await settle(
    Promise.all([shop, remoteShop].map((shop) => running.anonymous.tipLater({ shop }))),
  );
  await settle(running.close());
  subject.stopShard();
  const silent = [down];

  const pausing = pauseJobs(store, "tip");
  await runtime.elapse(1000);
  const key = layout.keys[layout.numberOfKey("shop", shop)!]!;
  const marker = await settle(store.transact((tx) => jobTable(tx, key).get("declared")));
  expect(marker?.args, "the pause waits for the silent shard").toContain('"paused":["tip"]');
  expect(await settle(pausing)).toMatchObject({ silent });

  const found = await settle(findJobs(store, { name: "tip" }));
  expect(found).toMatchObject({ jobs: { length: 2 }, silent });
  const { route, key: _, ...job } = found.jobs.find((each) => each.id === id)!;
  const failed = { ...job, slot: `tip!${id}:${id}`, state: "failed" };
  await settle(
    store.transact((tx) =>
      Promise.all([jobTable(tx, route).delete(job.slot), jobTable(tx, route).upsert(failed)]),
    ),
  );
  const done = { changed: 1, refused: [], silent };
  expect(await settle(retryJobs(store, { state: "failed" }, wallClockOf(subject)))).toEqual(done);
  expect(await settle(cancelJobs(store, { ids: [id!] }))).toEqual(done);

  // The settings may have missed the pause, and a deployment copies them.
  await subject.startShard();
  await settle(copySettings(store));
  const again = (await start(shopApp(), subject)).running;
  await runtime.elapse(80_000);
  expect(await settle(again.anonymous.till({ shop }))).toBe(0);
  subject.stopShard();
  expect(await settle(resumeJobs(store))).toEqual({ silent, staysPaused: false });
  await runtime.elapse(80_000);
  expect(await settle(again.anonymous.till({ shop }))).toBe(100);
});
