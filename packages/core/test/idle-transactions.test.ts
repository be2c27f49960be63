/** What a store keeps for a transaction that stays open (RW-18), and what `has` reads. */
import { setImmediate } from "node:timers/promises";
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType } from "../src/index.ts";

const Item = rowType({ id: new Int32(), n: new Int32() }, { key: "id", indexes: { byN: { on: ["n"] } } });
const items = () => Item.toBatch([1, 2].map((id) => ({ id, n: 0 })));

async function open() {
  const db = await Khonsu.open({ watchHistoryCommits: 0 });
  await db.transact((tx) => tx.defineTable("t", Item));
  await db.transact((tx) => tx.write("t", items()));
  return db;
}

test("an idle transaction keeps only the last few of the tables that were replaced", async () => {
  await using db = await open();
  using idle = db.begin();
  const buffers: WeakRef<object>[] = [];
  for (let n = 1; n <= 50; n++) {
    await db.transact((tx) => tx.write("t", items()));
    await db.transact((tx) => tx.table("t", Item).update(1, { n }));
    await db.transact((tx) => buffers.push(new WeakRef(tx.read("t")!.data.children[1]!.values)));
  }
  await setImmediate();
  collectGarbage();
  expect(buffers.filter((buffer) => buffer.deref()).length).toBeLessThan(10);
  expect(db.stats().trackedRows).toBeLessThan(10);
  expect(idle.table("t", Item).get(1)).toEqual({ id: 1, n: 0 });
});

test("write skew is found after the reads were dropped with replaced tables", async () => {
  await using db = await open();
  using late = db.begin();
  late.table("t", Item).update(1, { n: late.table("t", Item).get(2)!.n + 1 });
  await db.transact((tx) => tx.table("t", Item).update(2, { n: tx.table("t", Item).get(1)!.n + 1 }));
  await db.transact((tx) => tx.defineTable("other", Item));
  for (let i = 0; i < 20; i++) await db.transact((tx) => tx.write("other", items()));
  await expect(late.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
});

test("a reader that began beside a writer keeps no history once that has ended", async () => {
  await using db = await open();
  const writer = db.begin();
  using reader = db.begin({ readOnly: true });
  writer.rollback();
  for (let n = 1; n <= 10_000; n++) await db.transact((tx) => tx.table("t", Item).update(1, { n }));
  expect(db.stats().trackedRows).toBeLessThan(2500);
  expect(
    reader
      .table("t", Item)
      .by("byN")
      .count({ prefix: [0] }),
  ).toBe(2);
  await reader.commit();
});

test("a reader on an unsafe snapshot still finds a row that has passed through its range", async () => {
  await using db = await open();
  const set = (id: number, n: number) => db.transact((tx) => tx.table("t", Item).update(id, { n }));
  using pivot = db.begin();
  pivot.table("t", Item).get(1);
  await set(1, 1);
  using reader = db.begin({ readOnly: true });
  pivot.table("t", Item).update(2, { n: -1 });
  await pivot.commit();
  for (let n = 1; n <= 5000; n++) await set(2, n);
  expect(
    reader
      .table("t", Item)
      .by("byN")
      .count({ prefix: [-1] }),
  ).toBe(0);
  await expect(reader.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
});

test("has reads no rows, also after a write of one", async () => {
  await using db = await open();
  const both = [1, 2].map((id) => {
    const tx = db.begin();
    tx.table("t", Item).update(id, { n: 1 });
    expect(tx.has("t")).toBe(true);
    return tx;
  });
  for (const tx of both) await tx.commit();
});
