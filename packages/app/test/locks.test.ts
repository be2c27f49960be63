/** AP-4, TX-72: a call that meets a lock, or needs a reservation, leaves its batch at once. */
import type { TransactionContext } from "@khonsu/core";
import { clusterInternalsOf } from "@khonsu/core/tables";
import { describe, expect, test } from "vitest";
import { Item, Label, Order, OWN, openShops, type ShopBody, Till, type Timed } from "./shops.ts";
import { resultsOf } from "./stores.ts";

/** Far below `stallMs`. */
const AT_ONCE_MS = 50;

describe.each<
  [string, (tx: TransactionContext, shop: number) => unknown, "count" | "order" | "sell", number]
>([
  [
    "reads a row that is written",
    (tx, shop) => tx.table("tills", Till).upsert({ shop, cents: 7 }),
    "sell",
    8,
  ],
  ["writes a row that was read", (tx, shop) => tx.table("tills", Till).get(shop), "sell", 2],
  [
    "reads a range that gets a row",
    (tx, shop) => tx.table("orders", Order).insert({ shop, id: -1 }),
    "count",
    2,
  ],
  [
    "adds a row to a range that was read",
    (tx, shop) => tx.table("orders", Order).count({ prefix: [shop] }),
    "order",
    3,
  ],
])("a call that %s by a prepared transaction", (_, lock, name, expected) => {
  async function openLocked() {
    const subject = await openShops();
    const { calls, shopsIn } = subject;
    const [shop, neighbour] = shopsIn(OWN);
    for (const each of [shop, neighbour])
      await resultsOf(subject, [calls.sell({ shop: each }), calls.order({ shop: each })]);
    await subject.leavePrepared(async (tx) => {
      await tx.table("tills", Till).upsert({ shop: shopsIn(0)[0], cents: 1 });
      await lock(tx, shop);
    });
    return Object.assign(subject, { shop, neighbour });
  }

  test("delays no call of another shop in its partition, and runs once the lock is gone", async () => {
    using subject = await openLocked();
    const { calls, neighbour, runtime, shop, timed } = subject;
    const blocked = timed(calls[name]({ shop }));
    for (let round = 2; round < 12; round++) {
      const others = (["count", "sell", "order"] as const).map((each) =>
        timed(calls[each]({ shop: neighbour })),
      );
      const ended = await runtime.settle(Promise.all(others));
      expect(ended.slice(0, 2).map(([result]) => result)).toEqual([round - 1, round]);
      expect(Math.max(...ended.map(([, ms]) => ms))).toBeLessThan(AT_ONCE_MS);
      await runtime.elapse(200);
    }
    await subject.restart(0);
    const [result, ms] = await runtime.settle(blocked);
    expect(ms).toBeGreaterThan(2000);
    if (name === "order") expect(await runtime.settle(calls.count({ shop }))).toBe(2);
    else expect(result).toBe(expected);
  });

  test("fails in time if the lock stays, however many such calls arrive", async () => {
    using subject = await openLocked();
    const { calls, neighbour, runtime, shop, timed } = subject;
    const [blocked, others]: [Timed[], Timed[]] = [[], []];
    for (let count = 0; count < 50; count++) {
      blocked.push(timed(calls[name]({ shop })));
      others.push(timed(calls.sell({ shop: neighbour })));
      await runtime.elapse(100);
    }
    for (const [, ms] of await runtime.settle(Promise.all(others))) expect(ms).toBeLessThan(AT_ONCE_MS);
    for (const [code, ms] of await runtime.settle(Promise.all(blocked)))
      expect([code, ms < 21_000]).toEqual([expect.stringMatching(/KHONSU_(UNAVAILABLE|TIMEOUT)/), true]);
  });
});

const readShelf = (tx: TransactionContext, shop: number) =>
  tx
    .table("items", Item)
    .by("byPlace")
    .count({ prefix: [shop, 2, 2] });

test.each<[string, (tx: TransactionContext, shop: number) => unknown, ShopBody]>([
  [
    "moves a row into a locked range in two steps",
    readShelf,
    async ({ tables }, shop) => {
      await tables.items.update([shop, 1], { aisle: 2 });
      await tables.items.update([shop, 1], { shelf: 2 });
    },
  ],
  [
    "changes a locked parent and deletes another row",
    (tx, shop) => tx.table("labels", Label).insert({ shop, id: 1, item: 1 }),
    async ({ tables }, shop) => {
      await tables.items.update([shop, 1], { aisle: 2 });
      await tables.items.delete([shop, 2]);
    },
  ],
  [
    "writes too many rows for a test of the locked range",
    readShelf,
    async ({ tables }, shop) => {
      for (let id = 3; id < 4200; id++) await tables.items.upsert({ shop, id, aisle: 1, shelf: 1 });
    },
  ],
  [
    "runs alone, and needs a locked row and a busy one",
    readShelf,
    async ({ tables, tx }, shop) => {
      await tx.nested(() => {});
      await tables.items.update([shop, 1], { aisle: 2, shelf: 2 });
      await tables.tills.update(shop, { cents: 0 });
    },
  ],
])("a call that %s holds up no other", async (_, lock, body) => {
  using subject = await openShops();
  const { calls, perform, runtime, shopsIn, timed } = subject;
  const [shop, neighbour] = shopsIn(OWN);
  const stocking = perform(shop, async ({ tables }) => {
    for (const id of [1, 2]) await tables.items.insert({ shop, id, aisle: 1, shelf: 1 });
  });
  await resultsOf(subject, [stocking, calls.sell({ shop })]);
  await subject.leavePrepared(async (tx) => {
    await tx.table("tills", Till).upsert({ shop: shopsIn(0)[0], cents: 1 });
    await lock(tx, shop);
  });
  const [blocked, others]: [Timed[], Timed[]] = [[], []];
  for (let round = 0; round < 32; round++) {
    if (round === 2) blocked.push(timed(perform(shop, body)));
    others.push(timed(calls.sell({ shop })), timed(calls.sell({ shop: neighbour })));
    await runtime.elapse(100);
  }
  await subject.restart(0);
  const ended = await runtime.settle(Promise.all(others));
  expect(ended.filter(([cents]) => typeof cents !== "number")).toEqual([]);
  expect(Math.max(...ended.map(([, ms]) => ms))).toBeLessThan(AT_ONCE_MS);
  for (const [result, ms] of await runtime.settle(Promise.all(blocked)))
    expect([result ?? "done", ms > 2000]).toEqual(["done", true]);
});

test("calls that meet a lock only in one commit are divided, and all end at once", async () => {
  using subject = await openShops();
  const { calls, perform, runtime, shopsIn, timed } = subject;
  const [shop] = shopsIn(OWN);
  const stocking = perform(shop, async ({ tables }) => {
    for (const id of [1, 2]) await tables.items.insert({ shop, id, aisle: 1, shelf: 1 });
  });
  await resultsOf(subject, [stocking]);
  await subject.leavePrepared(async (tx) => {
    await tx.table("tills", Till).upsert({ shop: shopsIn(0)[0], cents: 1 });
    await tx.table("labels", Label).insert({ shop, id: 1, item: 1 });
  });
  await resultsOf(subject, [calls.sell({ shop })]);
  await runtime.elapse(200);
  const batch = [
    perform(shop, async ({ tables }) => tables.items.update([shop, 1], { aisle: 2 })),
    calls.sell({ shop }),
    perform(shop, async ({ tables }) => (await tables.items.deleteRange({ prefix: [shop, 2] })) > 0),
  ];
  const ended = await runtime.settle(Promise.all(batch.map(timed)));
  expect(ended.map(([result, ms]) => [result, ms < AT_ONCE_MS])).toEqual(
    [true, 2, true].map((each) => [each, true]),
  );
});

test("a batch that reads a row after its lock has gone sees what was committed below its snapshot", async () => {
  using subject = await openShops();
  const { calls, runtime, shopsIn, store } = subject;
  const [shop, neighbour] = shopsIn(OWN);
  await resultsOf(subject, [calls.sell({ shop }), calls.sell({ shop: neighbour })]);
  await subject.leavePrepared(async (tx) => {
    for (const each of [shopsIn(0)[0], shop]) await tx.table("tills", Till).upsert({ shop: each, cents: 7 });
  });
  await runtime.elapse(100);
  await resultsOf(subject, [calls.sell({ shop: neighbour })]);
  const seen: number[] = [];
  const decided = Promise.withResolvers<void>();
  const reading = store.transact(async (tx) => {
    const tills = tx.table("tills", Till);
    clusterInternalsOf(tx)!.insteadOfWaiting(() => expect.unreachable());
    tx.savepoint("call");
    // The first read takes the snapshot, and the second one opens the replica's table.
    for (const _ of [1, 2]) await tills.get(neighbour);
    await decided.promise;
    seen.push((await tills.get(shop))!.cents);
  });
  await runtime.elapse(10);
  await subject.restart(0);
  await runtime.settle(store.transact((tx) => tx.table("tills", Till).get(shop)));
  await runtime.elapse(2000);
  decided.resolve();
  await runtime.settle(reading);
  expect(seen).toEqual([7]);
});

test("a batch does not wait for the advisory lock of a transaction that is held up", async () => {
  using subject = await openShops();
  const { calls, runtime, store, timed } = subject;
  const [shop] = subject.shopsIn(OWN);
  await resultsOf(subject, [calls.sell({ shop })]);
  const holding = Promise.withResolvers<void>();
  let attempts = 0;
  void store.transact(async (tx) => {
    const tills = tx.table("tills", Till);
    await tills.update(shop, { cents: (await tills.get(shop))!.cents });
    // The first attempt loses to this call, so the second one has the lock.
    if (attempts++ === 0) return void (await calls.sell({ shop }));
    holding.resolve();
    await new Promise(() => {});
  });
  await runtime.settle(holding.promise);
  const [cents, ms] = await runtime.settle(timed(calls.sell({ shop })));
  expect([cents, ms < AT_ONCE_MS]).toEqual([3, true]);
});

test("calls that have waited for the first values of a sequence leave no gap", async () => {
  using subject = await openShops();
  const [shop] = subject.shopsIn(OWN);
  const ids = await resultsOf(
    subject,
    Array.from({ length: 4 }, () => subject.calls.order({ shop })),
  );
  expect(ids).toEqual([1, 2, 3, 4]);
});

test.each([
  ["the first generated value", undefined],
  ["an explicit value", 2_000_000_000],
])("%s may need a shard that is down, and then delays no other call", async (_, id) => {
  using subject = await openShops();
  const { calls, runtime, timed } = subject;
  const [shop] = subject.shopsIn(OWN);
  await resultsOf(subject, [calls.sell({ shop })]);
  for (const shard of [0, 2]) subject.stop(shard);
  const ordered = timed(calls.order({ shop, id }));
  for (let sold = 2; sold < 6; sold++) {
    const [cents, ms] = await runtime.settle(timed(calls.sell({ shop })));
    expect([cents, ms < AT_ONCE_MS]).toEqual([sold, true]);
    await runtime.elapse(300);
  }
  for (const shard of [0, 2]) await subject.restart(shard);
  const [result, ms] = await runtime.settle(ordered);
  expect([result, ms > 1200]).toEqual([id ?? 1, true]);
});

test("an explicit value in a batch is never generated, also in the same batch", async () => {
  using subject = await openShops();
  const { calls } = subject;
  const [shop, neighbour] = subject.shopsIn(OWN);
  const ids = await resultsOf(subject, [calls.order({ shop })]);
  const explicit = [2, 5000].map((id) => calls.order({ shop: neighbour, id }));
  ids.push(...(await resultsOf(subject, explicit)));
  for (let round = 0; round < 3; round++)
    ids.push(
      ...(await resultsOf(
        subject,
        Array.from({ length: 100 }, () => calls.order({ shop })),
      )),
    );
  expect(ids.every(Number.isInteger)).toBe(true);
  expect(new Set(ids).size).toBe(ids.length);
});
