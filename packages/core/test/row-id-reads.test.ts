/** A read set notes a row by its id, and must still find each change of its key (RW-1, RW-7). */
import { Bool, Dictionary, Float32, Int16, Int32, Int64, Utf8 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { date, decimal, Khonsu, rowType, type Transaction } from "../src/index.ts";

const Seat = rowType({ hall: new Int32(), seat: new Int32(), guest: new Int32() }, { key: ["hall", "seat"] });
const seats = (tx: Transaction) => tx.table("seats", Seat);

async function withSeats(count: number): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => {
    for (let seat = 0; seat < count; seat++) seats(tx).insert({ hall: 1, seat, guest: 0 });
  });
  return db;
}

const CHANGES: [string, (tx: Transaction, seat: number) => unknown][] = [
  ["an update", (tx, seat) => seats(tx).update([1, seat], { guest: 1 })],
  ["a blind write", (tx, seat) => seats(tx).upsert({ hall: 1, seat, guest: 1 })],
  ["a deletion", (tx, seat) => seats(tx).delete([1, seat])],
  [
    "a new row with the key",
    (tx, seat) => {
      seats(tx).delete([1, seat]);
      tx.append("seats", Seat.toBatch([{ hall: 1, seat, guest: 1 }]));
    },
  ],
];

describe.each(CHANGES)("%s", (_, change) => {
  // The first two rows have fields of their own, and a long list is deduplicated.
  test.each([0, 1, 2, 1500])("of the row that was read after %i others is a write skew", async (position) => {
    for (const [changed, isSkew] of [[position, true] as const, [position + 1, false] as const])
      for (const readerCommitsFirst of [true, false]) {
        await using db = await withSeats(position + 3);
        const [reader, writer] = [db.begin(), db.begin()];
        for (let seat = 0; seat <= position; seat++) seats(reader).get([1, seat]);
        seats(reader).update([1, position + 2], { guest: 2 });
        seats(writer).get([1, position + 2]);
        change(writer, changed);
        const [first, second] = readerCommitsFirst ? [reader, writer] : [writer, reader];
        await first.commit();
        const outcome = await second.commit().then(
          () => undefined,
          ({ code }) => code,
        );
        expect(outcome).toBe(isSkew ? "KHONSU_SERIALIZATION_FAILURE" : undefined);
      }
  });

  test("wakes a transaction that waits for the row", async () => {
    await using db = await withSeats(4);
    const readChanged = (tx: Transaction) => {
      const guests = [0, 1, 2].map((seat) => seats(tx).get([1, seat])?.guest);
      return guests.every((guest) => guest === 0) ? tx.retry() : guests.slice(0, 2);
    };
    const waiting = db.transact(readChanged, { signal: AbortSignal.timeout(10_000) });
    await db.transact((tx) => change(tx, 2));
    expect(await waiting).toEqual([0, 0]);
  });
});

test.each(["00", "-0", "-"])("deleting the text %j spares the integer 0 of a newer table", async (hall) => {
  const Named = rowType({ hall: new Utf8(), seat: new Int32() }, { key: ["hall", "seat"] });
  const row = { hall: 0, seat: 1, guest: 7 };
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.table("seats", Named).insert({ hall, seat: 1 }));
  const late = db.begin({ isolation: "repeatable-read", onConflict: "replace" });
  late.table("seats", Named).delete([hall, 1]);
  await db.transact((tx) => tx.delete("seats"));
  await db.transact((tx) => seats(tx).insert(row));
  await late.commit();
  expect(await db.transact((tx) => seats(tx).get([0, 1]))).toEqual(row);
});

test.each([
  [1, "KHONSU_SERIALIZATION_FAILURE"],
  [2, undefined],
])("after a committed read of the absent seat 1, the insert of seat %i gives %s", async (seat, expected) => {
  await using db = await withSeats(1);
  const [reader, writer] = [db.begin(), db.begin()];
  seats(reader).get([1, 1]);
  seats(reader).update([1, 0], { guest: 2 });
  seats(writer).get([1, 0]);
  seats(writer).insert({ hall: 1, seat, guest: 1 });
  await reader.commit();
  const outcome = await writer.commit().then(
    () => undefined,
    ({ code }) => code,
  );
  expect(outcome).toBe(expected);
});

test("a large buffer finds its rows after a rollback to a savepoint", async () => {
  await using db = await withSeats(0);
  await db.transact((tx) => {
    const insert = (from: number, to: number) => {
      for (let seat = from; seat < to; seat++) seats(tx).insert({ hall: 1, seat, guest: seat });
    };
    insert(0, 20);
    tx.savepoint("some");
    insert(20, 300);
    tx.rollbackTo("some");
    insert(100, 200);
    const found = Array.from({ length: 300 }, (_, seat) => seats(tx).get([1, seat])?.guest);
    expect(found).toEqual(found.map((_, i) => (i < 20 || (i >= 100 && i < 200) ? i : undefined)));
  });
});

test.each([
  ["a dictionary", new Dictionary(new Utf8(), new Int16()), ["", "a", "é"]],
  ["a boolean", new Bool(), [false, true]],
  ["a short float", new Float32(), [-0, 0.1, Number.NaN]],
  ["a long integer", new Int64(), [-(2n ** 60n), 7n, 2n ** 53n]],
  ["a date", date(), [new Date(-1), new Date(5)]],
  ["a decimal", decimal(20, 2), ["-1.5", "0", "123456789012345678.99"]],
])("a value of %s selects its rows in an index", async (_, type, values) => {
  const Row = rowType(
    { id: new Int32(), value: type as never },
    { key: "id", indexes: { by: { on: ["value"] } } },
  );
  await using db = await Khonsu.open();
  await db.transact((tx) => {
    for (const [id, value] of values.entries()) tx.table("t", Row).insert({ id, value } as never);
  });
  await db.transact((tx) => {
    const index = tx.table("t", Row).by("by");
    for (const [id, value] of values.entries()) {
      expect(index.page({ prefix: [value] } as never).rows.map((row) => row.id)).toEqual([id]);
      expect(index.count({ to: [value] } as never)).toBe(id);
    }
  });
});
