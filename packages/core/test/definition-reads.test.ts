/** Reads of a table's existence and definition, and the conflicts that they do and do not cause. */
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType, type Transaction } from "../src/index.ts";

const Row = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const table = (tx: Transaction) => tx.table("t", Row);
const rowsOf = (db: Khonsu) => db.transact((tx) => [...table(tx).rows()]);

test("under read committed, has is no read of a table's rows (RW-11)", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => table(tx).insert({ id: 1, n: 0 }));
  const tx = db.begin({ isolation: "read-committed" });
  tx.has("t");
  await db.transact((other) => table(other).update(1, { n: 1 }));
  table(tx).update(1, { n: 2 });
  await tx.commit();
  expect(await rowsOf(db)).toEqual([{ id: 1, n: 2 }]);
});

test.each(["has", "defineTable"] as const)(
  "under read committed, a whole write is based on %s",
  async (read) => {
    await using db = await Khonsu.open();
    await db.transact((tx) => tx.defineTable("t", Row));
    const tx = db.begin({ isolation: "read-committed" });
    tx[read]("t", Row);
    await db.transact((other) => table(other).insert({ id: 1, n: 1 }));
    tx.write("t", Row.toBatch([{ id: 2, n: 2 }]), { onConflict: "append" });
    await tx.commit();
    expect(await rowsOf(db)).toHaveLength(2);
  },
);

test("replace applies to a table that was declared alike meanwhile", async () => {
  await using db = await Khonsu.open();
  const tx = db.begin({ isolation: "repeatable-read" });
  tx.defineTable("t", Row);
  tx.write("t", Row.toBatch([{ id: 2, n: 2 }]), { onConflict: "replace" });
  await db.transact((other) => other.defineTable("t", Row));
  await tx.commit();
  expect(await rowsOf(db)).toEqual([{ id: 2, n: 2 }]);
});

test("the second of two writers that declare a table alike changes only its own rows", async () => {
  await using db = await Khonsu.open();
  const [first, second] = [1, 2].map((id) => {
    const tx = db.begin({ isolation: "read-committed" });
    tx.defineTable("t", Row);
    table(tx).upsert({ id, n: 0 });
    return tx;
  });
  await first!.commit();
  const third = db.begin();
  table(third).update(1, { n: 1 });
  await second!.commit();
  await third.commit();
  expect(await rowsOf(db)).toEqual([
    { id: 1, n: 1 },
    { id: 2, n: 0 },
  ]);
});

test("under read committed, a defineTable that changes nothing leaves an append free of conflicts", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("t", Row));
  const tx = db.begin({ isolation: "read-committed" });
  tx.defineTable("t", Row);
  await db.transact((other) => table(other).insert({ id: 1, n: 1 }));
  tx.append("t", Row.toBatch([{ id: 2, n: 2 }]));
  await tx.commit();
  expect(await rowsOf(db)).toHaveLength(2);
});

test("under read committed, the deletion of a row does not keep a dropped table described", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => table(tx).insert({ id: 1, n: 0 }));
  using tx = db.begin({ isolation: "read-committed" });
  table(tx).delete(1);
  await db.transact((other) => other.delete("t"));
  expect([tx.has("t"), tx.describeTable("t")]).toEqual([false, undefined]);
});
