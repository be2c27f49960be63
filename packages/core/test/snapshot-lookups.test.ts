/** The caches and shared versions behind a read never show the rows of another table or commit. */
import { Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType, type Transaction } from "../src/index.ts";

const Stock = rowType({ item: new Utf8(), count: new Int32() }, { key: "item" });
const stock = (tx: Transaction, name = "stock") => tx.table(name, Stock);
const countsIn = (tx: Transaction) => Stock.rows(tx.read("stock")!).map(({ count }) => count);

async function openStock(): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => {
    tx.defineTable("stock", Stock);
    stock(tx).insert({ item: "bolt", count: 1 });
    stock(tx).insert({ item: "nut", count: 2 });
  });
  return db;
}

test("IS-2: after a table is replaced, an old snapshot finds its former rows and a new one the present", async () => {
  await using db = await openStock();
  using old = db.begin();
  expect(stock(old).get("bolt")?.count).toBe(1);
  await db.transact((tx) => tx.write("stock", Stock.toBatch([{ item: "bolt", count: 5 }])));
  expect(await db.transact((tx) => stock(tx).get("bolt")?.count)).toBe(5);
  expect(countsIn(old)).toEqual([1, 2]);
});

test("IS-8: a snapshot that has read nothing yet keeps the version that it sees", async () => {
  await using db = await Khonsu.open();
  const write = (count: number) => (tx: Transaction) =>
    tx.write("stock", Stock.toBatch([{ item: "bolt", count }]));
  await db.transact(write(1));
  using writer = db.begin();
  write(2)(writer);
  using old = db.begin();
  await writer.commit();
  expect(countsIn(old)).toEqual([1]);
});

test("IS-2: an old snapshot reads a whole table without the later changes of its rows", async () => {
  await using db = await openStock();
  using old = db.begin();
  await db.transact((tx) => [stock(tx).update("bolt", { count: 5 }), stock(tx).delete("nut")]);
  expect(countsIn(old)).toEqual([1, 2]);
});

test("RW-16: the event of a commit has the cells of that commit, although later ones overwrite them", async () => {
  const db = await openStock();
  const watch = db.watch();
  for (const count of [5, 6, 7]) await db.transact((tx) => stock(tx).update("bolt", { count }));
  await db.close();
  const counts: number[] = [];
  for await (const { changes } of watch) counts.push(Stock.rows(changes[0]!.batch!)[0]!.count);
  expect(counts).toEqual([5, 6, 7]);
});

test("a text key finds its row in each of two tables, and none after the row is deleted", async () => {
  await using db = await openStock();
  await db.transact((tx) => {
    stock(tx, "orders").insert({ item: "nut", count: 20 });
    stock(tx, "orders").insert({ item: "bolt", count: 10 });
  });
  const bolts = () =>
    db.transact((tx) => ["orders", "stock"].map((name) => stock(tx, name).get("bolt")?.count));
  expect(await bolts()).toEqual([10, 1]);
  await db.transact((tx) => stock(tx).delete("bolt"));
  expect(await db.transact((tx) => stock(tx).get("bolt"))).toBeUndefined();
  expect(await bolts()).toEqual([10, undefined]);
});

test("RW-8: a row that one transaction deletes and writes again keeps its position", async () => {
  await using db = await openStock();
  await db.transact((tx) => [stock(tx).delete("bolt"), stock(tx).insert({ item: "bolt", count: 5 })]);
  expect(await db.transact(countsIn)).toEqual([5, 2]);
});
