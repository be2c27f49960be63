/** What a key costs that is appended to, or replaced, again and again. */
import { Dictionary, Field, Int32, Schema, tableFromArrays, Utf8 } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { RowIndex } from "../src/engine/indexes/row-index.ts";
import {
  type CommitTimestamp,
  Khonsu,
  MemoryStorage,
  RowCodec,
  rowType,
  type Transaction,
  vector,
} from "../src/index.ts";
import { storedRowsOf } from "../src/row-codec/stored-rows.ts";
import { rows, valuesIn } from "./batches.ts";

const Event = rowType({ id: new Int32(), size: new Int32() }, { key: "id" });
const events = (...ids: number[]) => Event.toBatch(ids.map((id) => ({ id, size: -id })));
const append = (db: Khonsu, ...ids: number[]) => db.transact((tx) => tx.append("events", events(...ids)));
const sizeOf = (tx: Transaction, id: number) => tx.table("events", Event).get(id)?.size;

test("the versions of a key that is read after each append share one copy of the rows", async () => {
  await using db = await Khonsu.open();
  const readers: Transaction[] = [];
  for (let value = 0; value < 20; value++) {
    await db.transact((tx) => tx.append("log", rows(value)));
    readers.push(db.begin({ readOnly: true }));
    readers.at(-1)!.read("log");
    // A longer version that never commits.
    using undone = db.begin();
    undone.append("log", rows(-1));
    undone.read("log");
  }
  const batches = readers.map((tx) => tx.read("log")!);
  expect(batches.map(valuesIn)).toEqual(batches.map((_, i) => Array.from({ length: i + 1 }, (_, at) => at)));
  expect(new Set(batches.map(({ data }) => data.children[1]!.values.buffer)).size).toBe(2);
  expect(readers[5]!.read("log")).toBe(batches[5]);
  for (const tx of readers) tx.rollback();
});

test("an old version has no dictionary values of later rows", async () => {
  const Tag = rowType({ id: new Int32(), tag: new Dictionary(new Utf8(), new Int32()) }, { key: "id" });
  await using db = await Khonsu.open();
  const add = (tag: string) =>
    db.transact((tx) => [tx.append("tags", Tag.toBatch([{ id: 0, tag }])), tx.read("tags")]);
  await add("a");
  await add("b");
  using old = db.begin();
  await add("c");
  expect([...old.read("tags")!.data.children[1]!.dictionary!]).toEqual(["a", "b"]);
});

test("a lookup after an append indexes only the new rows", async () => {
  await using db = await Khonsu.open();
  await append(db, ...Array.from({ length: 5000 }, (_, i) => 7 * (5000 - i)));
  await db.transact((tx) => sizeOf(tx, 7));
  const hashed = vi.spyOn(RowIndex.prototype, "keyAt");
  onTestFinished(() => hashed.mockRestore());
  for (let id = -1; id > -100; id--) {
    await append(db, id);
    expect(await db.transact((tx) => [sizeOf(tx, id), sizeOf(tx, 70)])).toEqual([-id, -70]);
  }
  expect(hashed.mock.calls.length).toBeLessThan(2000);
});

test("older and undone versions keep their own rows when the index moves on", async () => {
  await using db = await Khonsu.open();
  await append(db, 5, 1);
  await append(db, 3);
  using old = db.begin();
  const table = old.table("events", Event);
  const idsOf = (each: typeof table) => each.page().rows.map(({ id }) => id);
  expect(idsOf(table)).toEqual([1, 3, 5]);
  using undone = db.begin();
  undone.append("events", events(9));
  expect(sizeOf(undone, 9)).toBe(-9);
  await append(db, 2);
  expect(await db.transact((tx) => idsOf(tx.table("events", Event)))).toEqual([1, 2, 3, 5]);
  await append(db, 4);
  expect(await db.transact((tx) => idsOf(tx.table("events", Event)))).toEqual([1, 2, 3, 4, 5]);
  expect([table.get(2), table.get(9), idsOf(table)]).toEqual([undefined, undefined, [1, 3, 5]]);
  await append(db, 4);
  await expect(db.transact((tx) => sizeOf(tx, 1))).rejects.toMatchObject({
    code: "KHONSU_KEY_COLUMN_DUPLICATE",
  });
});

test("has reads no rows after an append or a change of the definition", async () => {
  await using db = await Khonsu.open({ onConflict: "append" });
  await db.transact((tx) => [tx.defineTable("events", Event), tx.append("events", events(1))]);
  const writes = [
    (tx: Transaction) => tx.append("events", events(2)),
    (tx: Transaction) => tx.defineTable("events", { key: "id", indexes: { bySize: { on: ["size"] } } }),
  ];
  for (const [size, write] of writes.entries()) {
    const tx = db.begin();
    write(tx);
    expect(tx.has("events")).toBe(true);
    await db.transact((other) => other.table("events", Event).update(1, { size }));
    await tx.commit();
  }
});

const MIB = 2 ** 20;
const Wide = rowType({ id: new Int32(), values: vector(MIB / 4) }, { key: "id" });
const wideRows = (value: number) =>
  [0, 1, 2, 3].map((id) => ({ id, values: new Float32Array(MIB / 4).fill(value) }));

const Note = new RowCodec<{ text: string }>(new Schema([new Field("text", new Utf8(), false)]));
const notes = (rows: number, length: number) => Note.toBatch(Array(rows).fill({ text: "a".repeat(length) }));

/** Each replaces 4 MiB. */
const REFRESHES: Record<string, (tx: Transaction, value: number) => unknown> = {
  write: (tx) => tx.write("t", tableFromArrays({ value: new Float32Array(MIB) })),
  "write of plain rows": (tx) => tx.write("t", notes(64, MIB / 16)),
  upsert: (tx, value) => tx.upsert("t", Wide.toBatch(wideRows(value))),
  "upsert of rows": (tx, value) => wideRows(value).map((row) => tx.table("t", Wide).upsert(row)),
  "drop and load": (tx, value) => [
    tx.delete("t"),
    tx.defineTable("t", Wide),
    tx.append("t", Wide.toBatch(wideRows(value))),
  ],
};

/** How many of the last commits a watch can begin with. */
function keptCommits(db: Khonsu): number {
  const { lastCommit } = db.stats();
  for (let from = 0; ; from++) {
    try {
      void db.watch({ prefix: "", fromTimestamp: from as CommitTimestamp }).return();
      return lastCommit - from;
    } catch (error) {
      expect(error).toMatchObject({ code: "KHONSU_WATCH_TOO_OLD" });
    }
  }
}

test.each(Object.keys(REFRESHES))("the default watch history keeps about 64 MiB: %s", async (name) => {
  await using db = await Khonsu.open();
  for (let value = 1; value <= 24; value++) await db.transact((tx) => REFRESHES[name]!(tx, value));
  expect(keptCommits(db)).toBeGreaterThanOrEqual(14);
  expect(keptCommits(db)).toBeLessThanOrEqual(19);
});

test("the history measures a replaced record without making its columns", async () => {
  await using db = await Khonsu.open();
  const records = [notes(1, 10), notes(1, 20)];
  for (const record of records) await db.transact((tx) => tx.write("t", record));
  expect(records.map((record) => storedRowsOf(record)?.length)).toEqual([1, 1]);
});

test("the history of a store with a storage is bounded too, unless a number of commits is given", async () => {
  for (const watchHistoryCommits of [undefined, 1024]) {
    await using db = await Khonsu.open({ storage: new MemoryStorage(), watchHistoryCommits });
    await Promise.all(Array.from({ length: 24 }, () => db.transact((tx) => REFRESHES.write!(tx, 0))));
    expect(keptCommits(db) === 24).toBe(watchHistoryCommits !== undefined);
  }
});

test("appends to a large key, and a large first write, stay in the history", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.append("t", tableFromArrays({ value: new Float64Array(9 * MIB) })));
  for (let i = 0; i < 5; i++)
    await db.transact((tx) => tx.append("t", tableFromArrays({ value: new Float64Array(1) })));
  expect(keptCommits(db)).toBe(6);
});
