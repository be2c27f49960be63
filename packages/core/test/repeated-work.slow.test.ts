/** Small operations on a large table neither repeat work on all its rows nor keep copies of its indexes. */
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { Int32, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { BTree } from "../src/engine/indexes/btree.ts";
import { RowIndex } from "../src/engine/indexes/row-index.ts";
import { RowStore } from "../src/engine/rows/row-store.ts";
import { Table } from "../src/engine/table.ts";
import { HistorySegment } from "../src/engine/undo/table-history.ts";
import { TableWaiters } from "../src/engine/waiters.ts";
import { Khonsu, rowType, type Transaction } from "../src/index.ts";

const Item = rowType(
  { id: new Int32(), code: new Int32(), name: new Utf8() },
  { key: "id", indexes: { byName: { on: ["name"] }, byCode: { on: ["code"], unique: true } } },
);
const item = (id: number, code = id) => ({ id, code, name: `n${id % 7}` });
const items = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => item(from + i));

async function filled(count: number) {
  const db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("t", Item));
  await db.transact((tx) => {
    for (const row of items(0, count)) tx.table("t", Item).insert(row);
  });
  return db;
}

/** Adds the next row, and reads the table. The resolver makes each upsert a step of its own. */
function step(tx: Transaction, id: number) {
  tx.upsert("t", Item.toBatch([item(id)]), { onConflict: () => "abort" });
  expect(tx.readTable("t")!.numRows).toBe(id + 1);
}

test("the history of commits keeps no index of a table that was replaced", async () => {
  await using db = await filled(100);
  const fromTimestamp = db.stats().lastCommit;
  const copying = vi.spyOn(RowIndex.prototype, "copyFrom");
  await db.transact((tx) => tx.alterTable("t", { rename: { name: "title" } }));
  const indexes = copying.mock.contexts.map((index) => new WeakRef(index as object));
  copying.mockRestore();
  await db.transact((tx) => tx.alterTable("t", { rename: { title: "name" } }));
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  expect(indexes.map((index) => index.deref() !== undefined)).toEqual([false, false, false]);
  const { batch } = (await db.watch({ fromTimestamp }).next()).value!.changes[0]!;
  expect([batch!.numRows, batch!.schema.names]).toEqual([100, ["id", "code", "title"]]);
});

test("a read after a small append builds no index again", async () => {
  await using db = await filled(1_000);
  using building = vi.spyOn(BTree, "build");
  await db.transact((tx) => {
    for (let id = 1_000; id < 1_003; id++) {
      tx.append("t", Item.toBatch([item(id)]));
      expect(tx.readTable("t")!.numRows).toBe(id + 1);
    }
    tx.defineTable("t", { key: "id", indexes: { byBoth: { on: ["name", "code"] } } });
  });
  expect(building).toHaveBeenCalledTimes(1);
  await db.transact((tx) => {
    const table = tx.table("t", Item);
    expect([table.get(1_001), table.by("byCode").get(1_002)]).toEqual([item(1_001), item(1_002)]);
    expect(table.by("byName").page({ prefix: ["n0"], limit: 1_000 }).rows).toEqual(
      items(0, 1_003).filter(({ name }) => name === "n0"),
    );
  });
});

test.for([
  ["a stored key", [item(5, 2_000)]],
  ["a stored unique value", [item(2_000, 5)]],
  ["its own key", [item(1_000), item(1_000, 2_000)]],
  ["its own unique value", [item(1_000), item(2_000, 1_000)]],
] as const)("a read after a small append that repeats %s is refused", async ([, rows]) => {
  await using db = await filled(1_000);
  using tx = db.begin();
  const reading = () => {
    tx.append("t", Item.toBatch(rows));
    tx.readTable("t");
  };
  expect(reading).toThrow(expect.objectContaining({ code: "KHONSU_CONSTRAINT_VIOLATED" }));
});

test("reads of older snapshots share the text that one of them has converted", async () => {
  await using db = await filled(5_000);
  const texts = new Set();
  for (let id = 0; id < 3; id++) {
    using reader = db.begin({ readOnly: true });
    await db.transact((tx) => tx.table("t", Item).update(id, { code: -1 - id }));
    using copying = vi.spyOn(RowStore.prototype, "copy");
    const { batches } = reader.readTable("t")!;
    expect([copying.mock.calls.length, Item.row(batches[0]!, id)]).toEqual([1, item(id)]);
    texts.add(batches[1]!.data.children[2]!.values.buffer);
  }
  expect(texts.size).toBe(1);
});

test("a watch gets the last change of each row that several large upserts have changed", async () => {
  await using db = await filled(10_000);
  const watch = db.watch({ key: "t" });
  const named = (from: number, to: number, name: string) => items(from, to).map((row) => ({ ...row, name }));
  await db.transact((tx) => {
    tx.upsert("t", Item.toBatch(named(0, 5_000, "first")));
    tx.upsert("t", Item.toBatch(named(4_000, 9_000, "second")));
    tx.table("t", Item).delete(1);
  });
  const { put, deletedKeys } = (await watch.next()).value!.changes[0]!.rows!;
  const expected = [...named(0, 4_000, "first"), ...named(4_000, 9_000, "second")].toSpliced(1, 1);
  expect([[...Item.each([put])], deletedKeys]).toEqual([expected, [1]]);
});

test("a large commit wakes each waiting transaction once", async () => {
  await using db = await filled(10);
  const waits = Array.from({ length: 5 }, () =>
    db.transact((tx) => tx.check(tx.table("t", Item).count({ from: [10] }) > 0)),
  );
  await vi.waitFor(() => expect(db.stats().parkedTransactions).toBe(5));
  using waking = vi.spyOn(TableWaiters.prototype, "wake");
  await db.transact((tx) => tx.append("t", Item.toBatch(items(10, 100))));
  await Promise.all(waits);
  expect([waking.mock.calls.length, db.stats().parkedTransactions]).toEqual([1, 0]);
});

test("a transaction keeps the indexes of only its last few steps, and still rolls back further", async () => {
  await using db = await filled(1_000);
  using tx = db.begin();
  const copying = vi.spyOn(RowIndex.prototype, "copyFrom");
  for (let id = 1_000; id < 1_040; id++) {
    tx.savepoint(`before ${id}`);
    step(tx, id);
  }
  const indexes = copying.mock.contexts.map((index) => new WeakRef(index as object));
  copying.mockRestore();
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  expect([indexes.length, indexes.filter((index) => index.deref()).length]).toEqual([3 * 40, 3 * 8]);
  tx.rollbackTo("before 1005");
  expect([...tx.table("t", Item).rows()]).toEqual(items(0, 1_005));
});

test("the history keeps no old cell that a large upsert leaves as it is", async () => {
  await using db = await filled(2_000);
  using keeping = vi.spyOn(HistorySegment.prototype, "addCell");
  const watch = db.watch({ key: "t" });
  const changed = items(0, 2_000).map(({ id }) => item(id, id < 1_000 ? id : -id));
  for (const rows of [changed, items(0, 2_000)])
    await db.transact((tx) => tx.upsert("t", Item.toBatch(rows)));
  expect(keeping.mock.calls.length).toBeLessThan(2 * 1_100);
  const { batch, rows } = (await watch.next()).value!.changes[0]!;
  expect([[...Item.each([batch!])], [...Item.each([rows!.put])]]).toEqual([changed, changed]);
});

test("a watched table of large rows is copied only after changes of about its size", async () => {
  await using db = await filled(0);
  const put = (from: number, to: number, name: string) =>
    db.transact((tx) => {
      for (const row of items(from, to)) tx.table("t", Item).upsert({ ...row, name: name.repeat(2_000) });
    });
  await put(0, 2_000, "a");
  db.watch({ key: "t" });
  using copying = vi.spyOn(RowStore.prototype, "copy");
  // Each row is replaced twice, on average.
  for (let commit = 0; commit < 200; commit++) await put(0, 20, `${commit % 2}`);
  expect(copying.mock.calls.length).toBeOneOf([1, 2, 3]);
});

test("one large row does not let the history of a watched table grow", async () => {
  await using db = await filled(2_000);
  await db.transact((tx) => tx.table("t", Item).update(0, { name: "x".repeat(2 ** 20) }));
  db.watch({ key: "t" });
  using copying = vi.spyOn(RowStore.prototype, "copy");
  for (let commit = 0; commit < 8; commit++)
    await db.transact((tx) => tx.upsert("t", Item.toBatch(items(1, 1_000))));
  expect(copying).toHaveBeenCalledTimes(1);
});

test("repeated rollbacks over many steps compute the steps before the savepoint only once more", async () => {
  await using db = await filled(100);
  using tx = db.begin();
  for (let id = 100; id < 120; id++) step(tx, id);
  tx.savepoint("s");
  using applying = vi.spyOn(Table.prototype, "apply");
  for (let round = 0; round < 5; round++) {
    for (let id = 120; id < 130; id++) step(tx, id);
    tx.rollbackTo("s");
  }
  expect(applying).toHaveBeenCalledTimes(5 * 10 + 20);
});

test("rollbacks to an inner savepoint keep the result at the outer one", async () => {
  await using db = await filled(100);
  using tx = db.begin();
  for (let id = 100; id < 200; id++) step(tx, id);
  tx.savepoint("outer");
  using applying = vi.spyOn(Table.prototype, "apply");
  for (let round = 0; round < 5; round++) {
    step(tx, 200);
    tx.savepoint("inner");
    for (let id = 201; id < 211; id++) step(tx, id);
    tx.rollbackTo("inner");
    step(tx, 201);
    tx.rollbackTo("outer");
  }
  expect(applying.mock.calls.length).toBeLessThan(5 * 14 + 2 * 101);
});

test("a search through five levels of savepoints applies each step once", async () => {
  await using db = await filled(100);
  using tx = db.begin();
  for (let id = 100; id < 200; id++) step(tx, id);
  using applying = vi.spyOn(Table.prototype, "apply");
  const search = (id: number) => {
    tx.savepoint("s");
    for (let choice = 0; choice < 3; choice++) {
      step(tx, id);
      if (id < 204) search(id + 1);
      tx.rollbackTo("s");
    }
    tx.release("s");
  };
  search(200);
  expect(applying).toHaveBeenCalledTimes(3 + 9 + 27 + 81 + 243);
});

test.for([false, true])("rollbacks to ever new savepoints keep few tables (read: %s)", async (reads) => {
  await using db = await filled(100);
  using tx = db.begin();
  const adopting = vi.spyOn(Table.prototype, "adopt");
  for (let id = 100; id < 130; id++) {
    step(tx, id);
    tx.savepoint("s");
    for (let later = 1; later <= 10; later++) step(tx, id + later);
    tx.rollbackTo("s");
    if (reads) expect(tx.readTable("t")!.numRows).toBe(id + 1);
  }
  const tables = adopting.mock.contexts.map((table) => new WeakRef(table as object));
  adopting.mockRestore();
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  expect(tables.filter((table) => table.deref()).length).toBeLessThan(12);
});
