/** AP-47, AP-48: functions and jobs on the routes of partitions. */
import { rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Int64, Utf8 } from "@khonsu/core/apache-arrow";
import { internalsOf, PartitionLayout } from "@khonsu/core/tables";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { newCallId } from "../src/call-id.ts";
import { app, type Migration, type MutationContext } from "../src/index.ts";
import { errorCodeOf, resultOf } from "../src/reply.ts";
import { routeFor, tableOfRoute, withPartitionCount } from "../src/route.ts";
import { resultsOf, STORES, start, type TestStore, wallClockOf } from "./stores.ts";

const columns = { shop: new Int32(), cents: new Int32() };
const Till = rowType(columns, { key: "shop", partitionBy: ["shop"] });
const Price = rowType({ sku: new Utf8(), cents: new Int32() }, { key: "sku", partitionBy: [] });
const tables = { tills: Till, prices: Price };
const layout = PartitionLayout.of("tills", { by: ["shop"], count: 16 });
const partitionOf = (shop: number) => layout.keys[layout.numberOfKey("shop", shop)!]!;

type Types = typeof tables;

async function pay({ tables }: MutationContext<Types, "internal">, shop: number) {
  const price = (await tables.prices.get("tea"))!.cents;
  const cents = ((await tables.tills.get(shop))?.cents ?? 0) + price;
  tables.tills.upsert({ shop, cents });
  return cents;
}

const COMMON = {
  access: "internal",
  route: "tills({shop})",
  args: z.object({ shop: z.int(), other: z.int().optional(), route: z.string().optional() }),
} as const;

function shopApp() {
  const fill: Migration<Types> = {
    name: "fill",
    run: (context) => context.tables.prices.insert({ sku: "tea", cents: 3 }),
  };
  const { define, mutation, query } = app({ tables, migrations: [fill] });
  const sell = mutation({
    ...COMMON,
    run: async (context, { shop, other }) => {
      const cents = await pay(context, shop);
      return other === undefined ? cents : cents + (await pay(context, other));
    },
  });
  return define({
    sell,
    later: mutation({
      ...COMMON,
      run: ({ jobs }, { shop, other = shop, route }) => jobs.add(sell, { shop: other }, { route }),
    }),
    receipt: mutation({ ...COMMON, run: () => "x".repeat(1000) }),
    price: query({ ...COMMON, run: async ({ tables }) => (await tables.prices.get("tea"))!.cents }),
  });
}

const requestOf = (subject: TestStore, name: string, shop: number) => ({
  name,
  args: JSON.stringify({ shop }),
  caller: { kind: "client", name: "", isReadOnly: false } as const,
  id: newCallId(wallClockOf(subject)),
});
const read = <T>({ runtime, store }: TestStore, body: (tx: TransactionContext) => T) =>
  runtime.settle(store.transact(body));
const rowsOf = (subject: TestStore, key: string) =>
  read(subject, async (tx) => (await internalsOf(tx).listTables({ key }))[0]?.rows);

test("an argument names the partition of the row with that value, whatever its form", () => {
  const Row = rowType({ n: new Int64(), text: new Utf8() }, { key: ["n", "text"] });
  const both = PartitionLayout.of("t", { by: ["n", "text"], count: 256 });
  const [number] = both.split(Row.toBatch([{ n: 7n, text: "é, b" }])).keys();
  const route = withPartitionCount("t({n}, {text})", 256);
  for (const n of ["7", '"7"', '{"$bigint":"7"}'])
    expect(routeFor(route, `{"n":${n},"text":"é, b"}`)).toBe(both.keys[number!]);
  for (const args of [undefined, "{", "null", '{"n":null,"text":"\\ud800"}'])
    expect(both.keys).toContain(routeFor(route, args));
  expect(withPartitionCount("tills(7)", 16)).toBe(partitionOf(7));
});

test("a route of a partitioned table needs one value for each column, and any other keeps its meaning", () => {
  const { mutation } = app({ tables });
  for (const route of ["tills({a}, {b})", "tills()", "tills(x{a})"])
    expect(() => mutation({ route, run() {} })).toThrow("as in tills({shop})");
  for (const route of ["prices({a}, {b})", "other()"])
    expect(mutation({ route, run() {} }).route).toBe(route);
});

describe.each(STORES)("on %s", (_, open) => {
  test("a call that is sent again runs once, also after the table has got other partitions", async () => {
    await using subject = await open();
    const request = requestOf(subject, "sell", 5);
    for (const partitions of [4, 64, 16]) {
      const { running } = await start(shopApp(), subject);
      expect(await subject.runtime.settle(running.respond(request).then(resultOf))).toBe(3);
      await read(subject, (tx) => tx.alterTable("tills", { partitions }));
      expect(await resultsOf(subject, [running.internal.sell({ shop: partitions })])).toEqual([3]);
      await subject.runtime.settle(running.close());
    }
    expect(await rowsOf(subject, tableOfRoute(partitionOf(5), "khonsu.calls.v2"))).toBe(2);
  });

  test("the partitions of a shard share their batches, and each keeps and removes its own outcomes", async () => {
    await using subject = await open();
    const { runtime, store } = subject;
    const commits = new Set<number>();
    const { define, mutation } = app({ tables });
    const note = mutation({ ...COMMON, run: ({ tx }) => tx.onCommit((time) => void commits.add(time)) });
    const { running } = await start(define({ note }), subject, { retentionMs: 600 });
    const shops = Array.from({ length: 60 }, (_, shop) => shop);
    const callAll = () => {
      const requests = shops.map((shop) => requestOf(subject, "note", shop));
      return runtime.settle(Promise.all(requests.map((request) => running.respond(request))));
    };
    await callAll();
    expect(commits.size).toBe(new Set(shops.map((shop) => store.shardOf?.(partitionOf(shop)))).size);
    await runtime.elapse(700);
    await callAll();
    await runtime.elapse(100);
    // The threshold, and the chunk of the second batch.
    for (const key of new Set(shops.map(partitionOf)))
      expect(await rowsOf(subject, tableOfRoute(key, "khonsu.calls.v2"))).toBe(2);
  });

  test("a job stays in the partition of its call, or goes to the one that it names", async () => {
    await using subject = await open();
    const { running } = await start(shopApp(), subject);
    const { later } = running.internal;
    await resultsOf(subject, [
      later({ shop: 1 }),
      later({ shop: 1, other: 2, route: "tills({shop})" }),
      later({ shop: 1, route: "tills(3)" }),
    ]);
    await subject.runtime.settle(running.close());
    // A new start has to find the jobs that have not run.
    await start(shopApp(), subject);
    await subject.runtime.settle(new Promise((resolve) => subject.runtime.schedule(1000, () => resolve(0))));
    const tills = await read(subject, (tx) => tx.table("tills", Till).page());
    expect(tills.rows).toEqual([
      { shop: 1, cents: 6 },
      { shop: 2, cents: 3 },
    ]);
    for (const shop of [1, 2, 3])
      expect(await rowsOf(subject, tableOfRoute(partitionOf(shop), "khonsu.jobs.v1"))).toBe(1);
  });

  test("a migration converts a table, and a deployment without one is told to", async () => {
    await using subject = await open();
    await read(subject, async (tx) => {
      await tx.defineTable("tills", rowType(columns, { key: "shop" }));
      await tx.table("tills").insert({ shop: 1, cents: 5 });
    });
    await expect(start(app({ tables }).define({}), subject)).rejects.toThrow("alterTable");
    const convert: Migration<Types> = {
      name: "convert",
      run: ({ tx }) => tx.alterTable("tills", { partitionBy: ["shop"] }),
    };
    await start(app({ tables, migrations: [convert] }).define({}), subject);
    const described = await read(subject, (tx) =>
      Promise.all(["tills", "prices"].map((name) => tx.describeTable(name))),
    );
    expect(described).toMatchObject([{ partitions: 16, rowCount: 1 }, { partitionBy: [] }]);
  });
});

/** A store on the node that leads shard 1. */
async function threeShards() {
  const nodes = await TestCluster.open({ seed: 1, nodes: 3, shards: 3, replicas: 1 });
  await nodes.until(() => nodes.leaderOf(1) !== undefined);
  const node = nodes.leaderOf(1)!;
  return {
    store: nodes.node(node).session(),
    runtime: nodes.runtime,
    shopIn: (shard: number) =>
      [1, 2, 3, 4, 5, 6, 7, 8, 9].find((shop) => nodes.placement.shardOf(partitionOf(shop)) === shard)!,
    crashOthers() {
      for (const id of nodes.ids) if (id !== node) nodes.crash(id);
    },
    [Symbol.asyncDispose]: async () => nodes.close(),
  };
}

test("a call that needs another shard leaves its batch, so the others commit while that shard is down", async () => {
  await using subject = await threeShards();
  const { runtime, shopIn } = subject;
  const [shop, other] = [shopIn(1), shopIn(0)];
  const { running, events } = await start(shopApp(), subject);
  const { price, sell } = running.internal;
  const crossings = () => events.filter(({ kind }) => kind === "crossedShards").length;
  expect(await resultsOf(subject, [sell({ shop }), sell({ shop, other }), sell({ shop })])).toEqual([
    3, 12, 6,
  ]);
  expect(crossings()).toBe(1);
  subject.crashOthers();
  const startedAt = runtime.now();
  const stuck = sell({ shop, other }).catch((error) => error.code);
  expect(await resultsOf(subject, [sell({ shop }), price({ shop }), sell({ shop })])).toEqual([12, 3, 15]);
  expect(runtime.now() - startedAt).toBeLessThan(100);
  expect(await runtime.settle(stuck)).toMatch(/KHONSU_(UNAVAILABLE|TIMEOUT)/);
});

test("confirmed replies are dropped shard by shard, so a shard that is down keeps only its own", async () => {
  await using subject = await threeShards();
  const { runtime, shopIn } = subject;
  const { running } = await start(shopApp(), subject);
  const calls = [shopIn(1), shopIn(0)].map((shop) => requestOf(subject, "receipt", shop));
  for (const call of calls) await runtime.settle(running.respond(call));
  subject.crashOthers();
  for (const call of calls) running.confirm(call);
  await runtime.elapse(1000);
  expect(errorCodeOf(await runtime.settle(running.respond(calls[0]!)))).toBe("KHONSU_IN_DOUBT");
});
