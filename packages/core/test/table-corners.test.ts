/** Unusual keys, reads between dependent writes, and transactions that depend on a table's definition. */
import { Float64, Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType, type Transaction } from "../src/index.ts";
import { rows } from "./batches.ts";
import { settle } from "./virtual-runtime.ts";

const columns = { id: new Int32(), guest: new Utf8(), seat: new Int32() };
const Booking = rowType(columns, { key: "id", indexes: { bySeat: { on: ["seat"], unique: true } } });
const bookings = (tx: Transaction) => tx.table("bookings", Booking);
const booking = (id: number, seat = id) => ({ id, guest: `guest ${id}`, seat });
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);

async function withBookings(count: number): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => {
    tx.defineTable("bookings", Booking);
    for (const id of range(0, count)) bookings(tx).insert(booking(id));
  });
  return db;
}

test.each([
  ["", "a"],
  ["a", ""],
  ["", ""],
])("concurrent changes of the rows %j and %j conflict only if they are one row", async (first, second) => {
  const Tag = rowType({ name: new Utf8(), uses: new Int32() }, { key: "name" });
  for (const onConflict of ["fail", "ignore"] as const) {
    await using db = await Khonsu.open();
    await db.transact((tx) => ["", "a"].map((name) => tx.table("tags", Tag).insert({ name, uses: 0 })));
    using late = db.begin();
    late.table("tags", Tag, { onConflict }).upsert({ name: second, uses: 2 });
    await db.transact((tx) => tx.table("tags", Tag).update(first, { uses: 1 }));
    if (first === second && onConflict === "fail")
      await expect(late.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
    else await late.commit();
    const uses = await db.transact((tx) =>
      [first, second].map((name) => tx.table("tags", Tag).get(name)?.uses),
    );
    expect(uses).toEqual([1, first === second ? 1 : 2]);
  }
});

test("the row with the key NaN keeps its unique value in an update, and no other row can take it", async () => {
  const Reading = rowType(
    { value: new Float64(), sensor: new Utf8(), times: new Int32() },
    { key: "value", indexes: { bySensor: { on: ["sensor"], unique: true } } },
  );
  const readings = (tx: Transaction) => tx.table("readings", Reading);
  await using db = await Khonsu.open();
  await db.transact((tx) => readings(tx).insert({ value: Number.NaN, sensor: "broken", times: 1 }));
  await db.transact((tx) => {
    // The second update finds the transaction's own row.
    for (const times of [2, 3])
      expect(readings(tx).update(Number.NaN, { sensor: "broken", times })).toBe(true);
    expect(() => readings(tx).insert({ value: 0, sensor: "broken", times: 1 })).toThrow("bySensor");
  });
  expect(await db.transact((tx) => readings(tx).page().rows)).toEqual([
    { value: Number.NaN, sensor: "broken", times: 3 },
  ]);
});

test.each<[string, (tx: Transaction) => number | undefined]>([
  ["count", (tx) => bookings(tx).count()],
  ["a page", (tx) => bookings(tx).page().rows.length],
  [
    "the unique index",
    (tx) =>
      bookings(tx)
        .by("bySeat")
        .count({ prefix: [1] }),
  ],
  ["rows", (tx) => [...bookings(tx).rows()].length],
  ["the whole key", (tx) => tx.read("bookings")?.numRows],
])("two upserts swap unique values, although %s is read between them", async (_, count) => {
  await using db = await withBookings(2);
  await db.transact((tx) => {
    bookings(tx).upsert(booking(0, 1));
    expect(count(tx)).toBe(2);
    bookings(tx).upsert(booking(1, 0));
  });
  const { rows: bySeat } = await db.transact((tx) => bookings(tx).by("bySeat").page());
  expect(bySeat).toEqual([booking(1, 0), booking(0, 1)]);
});

test("of two concurrent migrations that check a marker, the later one runs again and does nothing", async () => {
  await using db = await withBookings(1);
  const sawMarker: boolean[] = [];
  const migrate = async (tx: Transaction) => {
    const isDone = tx.has("marker");
    sawMarker.push(isDone);
    await settle();
    if (isDone) return;
    tx.alterTable("bookings", { rename: { guest: "name" } });
    tx.write("marker", rows(1));
  };
  await Promise.all([db.transact(migrate), db.transact(migrate)]);
  expect(sawMarker).toEqual([false, false, true]);
  const { fields } = await db.transact((tx) => tx.read("bookings")!.schema);
  expect(fields.map(({ name }) => name)).toEqual(["id", "name", "seat"]);
});

test("a transaction that retries because an index is missing wakes when the index is added", async () => {
  await using db = await withBookings(3);
  const ByGuest = rowType(columns, { key: "id", indexes: { byGuest: { on: ["guest"] } } });
  const waiting = db.transact((tx) => {
    try {
      return tx.table("bookings", ByGuest).by("byGuest").get("guest 2")?.id;
    } catch (error) {
      expect(error).toMatchObject({ code: "KHONSU_SCHEMA_MISMATCH" });
      return tx.retry();
    }
  });
  await settle();
  expect(db.stats().parkedTransactions).toBe(1);
  await db.transact((tx) => tx.defineTable("bookings", ByGuest));
  await settle();
  expect(db.stats().parkedTransactions).toBe(0);
  expect(await waiting).toBe(2);
});
