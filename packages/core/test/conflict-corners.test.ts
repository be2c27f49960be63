/** The outcome of a commit after a concurrent one, for rare combinations of reads, writes and policies. */
import { Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType, type Transaction, type TransactionOptions } from "../src/index.ts";

type Step = (tx: Transaction) => unknown;

const columns = { id: new Int32(), seat: new Int32(), guest: new Utf8() };
const Booking = rowType(columns, { key: "id", indexes: { bySeat: { on: ["seat"], unique: true } } });
const Seat = rowType({ id: columns.id, seat: columns.seat }, { key: "id" });
const ById = rowType(columns, { key: "id" });
const BySeat = rowType(columns, { key: "seat" });

const booking = (id: number, guest = "first", seat = 10 * id) => ({ id, seat, guest });
const bookings = (tx: Transaction) => tx.table("bookings", Booking);
const batchOf = (...rows: ReturnType<typeof booking>[]) => Booking.toBatch(rows);

const plain: Step = (tx) => tx.write("bookings", batchOf(booking(1), booking(2)));
const declared: Step = (tx) => [tx.defineTable("bookings", Booking), plain(tx)];
const rename =
  (id: number): Step =>
  (tx) =>
    bookings(tx).update(id, { guest: "other" });
const countAndShareSeat: Step = (tx) => {
  bookings(tx).count();
  for (const id of [3, 4]) bookings(tx).upsert(booking(id, "own", 7));
};

const WRITE_CONFLICT = "KHONSU_WRITE_CONFLICT";
const SERIALIZATION_FAILURE = "KHONSU_SERIALIZATION_FAILURE";
const CONSTRAINT_VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";

interface Race {
  /** Creates the bookings 1 and 2. Default: in a declared table. */
  readonly start?: Step;
  readonly options?: TransactionOptions;
  /** Runs before `other`, and commits after it. */
  readonly own: Step;
  readonly other: Step;
  /** The code with which the commit of `own` fails, or else the guests of all bookings afterwards. */
  readonly outcome: string | readonly string[];
}

const RACES: Record<string, Race> = {
  "a conflict is reported before the duplicate key of an append": {
    own: (tx) => tx.append("bookings", batchOf(booking(3, "own"))),
    other: (tx) => bookings(tx).insert(booking(3, "other")),
    outcome: WRITE_CONFLICT,
  },
  "reading an own row that lacks columns reads the committed row too": {
    options: { onConflict: "replace" },
    own: (tx) => [tx.table("bookings", Seat).upsert({ id: 1, seat: 11 }), bookings(tx).get(1)],
    other: rename(1),
    outcome: WRITE_CONFLICT,
  },
  "IS-5: ignore keeps a deletion that a range has read back": {
    options: { onConflict: "ignore" },
    own: (tx) => [bookings(tx).delete(1), bookings(tx).page()],
    other: rename(1),
    outcome: WRITE_CONFLICT,
  },
  "TB-6: a duplicate among the own rows is a violation if a count is still valid": {
    options: { isolation: "read-committed" },
    own: countAndShareSeat,
    other: rename(1),
    outcome: CONSTRAINT_VIOLATED,
  },
  "TB-6: a duplicate among the own rows is a conflict if a count is outdated": {
    options: { isolation: "read-committed" },
    own: countAndShareSeat,
    other: (tx) => bookings(tx).insert(booking(5)),
    outcome: SERIALIZATION_FAILURE,
  },
  ...Object.fromEntries(
    (["ignore", "replace", "append"] as const).map((onConflict): [string, Race] => [
      `TB-6: ${onConflict} does not resolve the conflict of a row that was inserted and then upserted`,
      {
        options: { isolation: "repeatable-read", onConflict },
        own: (tx) => [bookings(tx).insert(booking(3)), bookings(tx).upsert(booking(3, "own"))],
        other: (tx) => bookings(tx).insert(booking(3, "other")),
        outcome: WRITE_CONFLICT,
      },
    ]),
  ),
  "RW-21: a violation is a conflict if a refused write has read outdated rows": {
    own: (tx) => {
      expect(() => bookings(tx).insert(booking(1))).toThrow("primary key");
      bookings(tx).upsert(booking(3, "own", 20));
    },
    other: (tx) => bookings(tx).delete(1),
    outcome: SERIALIZATION_FAILURE,
  },
  "a transaction that deletes only absent rows is certified as a reader": {
    own: (tx) => [bookings(tx).get(1), bookings(tx).delete(3)],
    other: (tx) => [bookings(tx).get(3), rename(1)(tx)],
    outcome: ["other", "first"],
  },
  "RW-6: a count of all rows does not conflict with updates": {
    own: (tx) => [bookings(tx).count(), bookings(tx).update(2, { guest: "own" })],
    other: (tx) => [bookings(tx).get(2), rename(1)(tx)],
    outcome: ["other", "own"],
  },
  "RW-11: a whole read is no baseline for a row that the transaction has written before": {
    options: { isolation: "read-committed" },
    own: (tx) => [bookings(tx).upsert(booking(1, "own")), tx.read("bookings")],
    other: rename(1),
    outcome: ["own", "first"],
  },
  "RW-11: ignore drops a row that an update has looked up below the own one": {
    options: { isolation: "read-committed", onConflict: "ignore" },
    own: (tx) => [
      tx.table("bookings", Seat).upsert({ id: 1, seat: 11 }),
      bookings(tx).update(1, { guest: "own" }),
    ],
    other: rename(1),
    outcome: ["other", "first"],
  },
  "a deletion cannot append": {
    options: { onConflict: "append" },
    own: (tx) => bookings(tx).delete(1),
    other: rename(1),
    outcome: WRITE_CONFLICT,
  },
  "rows that no longer fit are a conflict if the reads are outdated": {
    options: { onConflict: "replace" },
    own: (tx) => [bookings(tx).get(2), bookings(tx).upsert(booking(1, "own"))],
    other: (tx) => tx.alterTable("bookings", { drop: ["guest"] }),
    outcome: SERIALIZATION_FAILURE,
  },
  "TX-44: the default key column gives way to a key that was declared meanwhile": {
    start: plain,
    options: { isolation: "read-committed" },
    own: (tx) => tx.upsert("bookings", batchOf(booking(3, "own", 20))),
    other: (tx) => tx.defineTable("bookings", BySeat),
    outcome: ["first", "own"],
  },
  "RW-9: changes of different rows by different key columns conflict": {
    start: plain,
    own: (tx) => tx.upsert("bookings", batchOf(booking(1, "own")), { keyColumn: "id" }),
    other: (tx) => tx.upsert("bookings", batchOf(booking(2, "other")), { keyColumn: "seat" }),
    outcome: WRITE_CONFLICT,
  },
  "IS-5: a conflict between key columns is resolved only if the reads are current": {
    start: plain,
    options: { onConflict: "replace" },
    own: (tx) => [tx.table("bookings", ById).get(2), tx.upsert("bookings", batchOf(booking(1, "own")))],
    other: (tx) => tx.upsert("bookings", batchOf(booking(2, "other")), { keyColumn: "seat" }),
    outcome: SERIALIZATION_FAILURE,
  },
  "RW-23: a row write after a batch is not resolved once the table has got a key": {
    start: plain,
    options: { onConflict: "replace" },
    own: (tx) => [
      tx.upsert("bookings", batchOf(booking(3, "own"))),
      tx.table("bookings", ById).upsert(booking(1, "own")),
    ],
    other: (tx) => tx.defineTable("bookings", Booking),
    outcome: WRITE_CONFLICT,
  },
  "a transaction whose rows are all ignored is certified as a reader": {
    options: { onConflict: "ignore" },
    own: (tx) => bookings(tx).upsert(booking(1, "own")),
    other: (tx) => [bookings(tx).get(1), rename(1)(tx)],
    outcome: ["other", "first"],
  },
  "rows that are written along with a definition write the whole table": {
    own: (tx) => bookings(tx).update(1, { guest: "own" }),
    other: (tx) => [
      tx.defineTable("bookings", { key: "id", indexes: { byGuest: { on: ["guest"] } } }),
      rename(2)(tx),
    ],
    outcome: WRITE_CONFLICT,
  },
};

async function openWith(start: Step): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact(start);
  return db;
}

const guestsOf = (db: Khonsu) => db.transact((tx) => [...tx.read("bookings")!.getChild("guest")!]);

test.for(Object.entries(RACES))("%s", async ([, { start = declared, options, own, other, outcome }]) => {
  await using db = await openWith(start);
  using tx = db.begin(options);
  own(tx);
  await db.transact(other);
  const actual = await tx.commit().then(
    () => guestsOf(db),
    ({ code }) => code,
  );
  expect(actual).toEqual(outcome);
});

test("a write that was ignored conflicts with no later one", async () => {
  await using db = await openWith(declared);
  using ignored = db.begin({ onConflict: "ignore" });
  for (const id of [1, 2]) bookings(ignored).upsert(booking(id, "ignored"));
  await db.transact(rename(1));
  using later = db.begin();
  bookings(later).upsert(booking(1, "later"));
  await ignored.commit();
  await later.commit();
  expect(await guestsOf(db)).toEqual(["later", "ignored"]);
});

test("RW-11: ignore drops an update after an outdated read, even if the row is read again within it", async () => {
  await using db = await openWith(declared);
  using tx = db.begin({ isolation: "read-committed", onConflict: "ignore" });
  bookings(tx).get(1);
  await db.transact(rename(1));
  bookings(tx).update(1, { guest: "own" });
  await tx.commit();
  expect([tx.ignoredKeys, await guestsOf(db)]).toEqual([["bookings"], ["other", "first"]]);
});
