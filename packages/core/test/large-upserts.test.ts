/** An upsert of a large part of a table copies columns, with the same result as changes of its rows. */
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { Table } from "../src/engine/table.ts";
import { Khonsu, rowType } from "../src/index.ts";

const ROWS = 6000;
const Seat = rowType(
  { id: new Int32(), hall: new Int32(), number: new Int32() },
  { key: "id", indexes: { byNumber: { on: ["hall", "number"], unique: true } } },
);
const seats = (first: number, numberOf: (id: number) => number) =>
  Array.from({ length: ROWS }, (_, i) => ({ id: first + i, hall: 1, number: numberOf(first + i) }));
const OLD = seats(0, (id) => id);

async function withSeats(): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("t", Seat));
  await db.transact((tx) => tx.write("t", Seat.toBatch(OLD)));
  return db;
}

test("it may swap unique values, and reaches indexes and watches but no older snapshot", async () => {
  await using db = await withSeats();
  using reader = db.begin({ readOnly: true });
  const watch = db.watch({ key: "t" });
  const rows = seats(100, (id) => id ^ 1);
  using apply = vi.spyOn(Table.prototype, "apply");
  await db.transact((tx) => tx.upsert("t", Seat.toBatch(rows)));
  expect(apply).not.toHaveBeenCalled();
  expect(await db.transact((tx) => Seat.rows(tx.read("t")!))).toEqual([...OLD.slice(0, 100), ...rows]);
  expect(await db.transact((tx) => tx.table("t", Seat).by("byNumber").get([1, 100]))).toEqual(rows[1]);
  expect(Seat.rows((await watch.next()).value!.changes[0]!.rows!.put)).toEqual(rows);
  expect(Seat.rows(reader.read("t")!)).toEqual(OLD);
});

test.each([200, ROWS])("row %i cannot take the unique value of a row that stays", async (duplicate) => {
  await using db = await withSeats();
  const commit = db.transact((tx) => {
    tx.upsert("t", Seat.toBatch(seats(100, (id) => (id === duplicate ? 0 : id))));
    tx.table("t", Seat).delete(0);
  });
  await expect(commit).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
});
