/** What row changes write, how much stays on disk (SF-11, SF-12), and how damage is reported. */
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Prng } from "@khonsu/testkit/simulator";
import { Dictionary, Float64, Int32, makeData, RecordBatch, Struct, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { type LevelDatabase, LevelStorage } from "../src/index.ts";
import { HEAD_KEY, numberedKey, TAG } from "../src/key-codec.ts";
import { decodeHead, encodeHead, seal } from "../src/record.ts";
import { encodeLog, type LogEntry } from "../src/tables/log-record.ts";
import { Totals } from "../src/totals.ts";
import { countingDatabase } from "./counting-database.ts";

const Item = rowType({ id: new Int32(), price: new Float64(), name: optional(new Utf8()) }, { key: "id" });

/** A batch of `rows` rows without names. */
function items(rows: number): RecordBatch {
  const ids = Int32Array.from({ length: rows }, (_, row) => row);
  const { schema } = Item.toBatch([]);
  const [id, price, name] = schema.fields.map(({ type }) => type);
  const children = [
    makeData({ type: id as Int32, length: rows, data: ids }),
    makeData({ type: price as Float64, length: rows, data: Float64Array.from(ids) }),
    makeData({
      type: name as Utf8,
      length: rows,
      nullCount: rows,
      nullBitmap: new Uint8Array(Math.ceil(rows / 8)),
      valueOffsets: new Int32Array(rows + 1),
      data: new Uint8Array(0),
    }),
  ];
  return new RecordBatch(schema, makeData({ type: new Struct(schema.fields), length: rows, children }));
}

async function recordsIn(database: LevelDatabase) {
  const counts = { segment: 0, pack: 0, log: 0, logBytes: 0, bytes: 0 };
  for await (const [key, value] of database.iterator({ gte: Uint8Array.of(TAG.segment) })) {
    if (key[0] === TAG.segment) counts.segment++;
    if (key[0] === TAG.pack) counts.pack++;
    if (key[0] === TAG.log) counts.log++;
    if (key[0] === TAG.log) counts.logBytes += value.byteLength;
    counts.bytes += value.byteLength;
  }
  return counts;
}

const open = async (database: LevelDatabase) => Khonsu.open({ storage: await LevelStorage.over(database) });

test.each([10, 200_000])(
  "a change of one number in two of %i rows writes at most 100 bytes",
  async (rows) => {
    const database = countingDatabase();
    const storage = await LevelStorage.over(database);
    await using db = await Khonsu.open({ storage });
    await db.transact((tx) => tx.write("items", items(rows)));
    const change = (price: number) =>
      db.transact((tx) => {
        for (const id of [rows / 2, rows - 1]) tx.table("items", Item).update(id, { price });
      });
    await change(0.1);
    // The first change also writes the table record and the format record.
    expect(database.written.at(-1)).toBeLessThan(300);
    await storage.settle();
    await change(0.2);
    expect(database.written.at(-1)).toBeLessThanOrEqual(100);
  },
);

test.each([
  ["one run", 1000],
  ["many short runs", 10],
])("in %s, the log stays much smaller than the table, and no batch is large", async (_, roundsPerRun) => {
  const random = new Prng("tables");
  const database = countingDatabase();
  const rows = 40_000;
  let db = await open(database);
  await db.transact((tx) => tx.write("items", items(rows)));
  const tableBytes = database.written.at(-1)!;
  const expected = Float64Array.from({ length: rows }, (_, id) => id);
  for (let round = 1; round <= 400; round++) {
    await db.transact((tx) => {
      for (let i = 0; i < 200; i++) {
        const id = random.integer(0, rows);
        expected[id] = round + 0.5;
        tx.table("items", Item).update(id, { price: round + 0.5 });
      }
    });
    expect(database.written.at(-1)).toBeLessThan(2 ** 20);
    if (round % roundsPerRun > 0) continue;
    await db.close();
    db = await open(database);
  }
  const found = await recordsIn(database);
  expect(found).toMatchObject({ segment: 0 });
  expect(found.logBytes).toBeLessThan(tableBytes / 8);
  expect(database.written.reduce((sum, bytes) => sum + bytes)).toBeLessThan(30 * tableBytes);
  await db.close();
  db = await open(database);
  expect(await db.transact((tx) => tx.read("items")!.getChild("price")!.toArray())).toEqual(expected);
  await db.close();
});

test("a queue takes the space of its present rows, and an empty table keeps its schema", async () => {
  const database = countingDatabase();
  let db = await open(database);
  for (let first = 0; first < 40_000; first += 200) {
    await db.transact((tx) => {
      for (let id = first; id < first + 200; id++) {
        tx.table("items", Item).insert({ id, price: 1, name: null });
        tx.table("items", Item).delete(id - 200);
      }
    });
  }
  const { pack, bytes } = await recordsIn(database);
  expect(pack).toBeLessThan(10);
  expect(bytes).toBeLessThan(50_000);
  await db.transact((tx) => tx.table("items", Item).deleteRange({}));
  await db.close();
  db = await open(database);
  const left = await db.transact((tx) => tx.read("items")!);
  expect([left.numRows, left.schema.names]).toEqual([0, ["id", "price", "name"]]);
  await db.close();
});

test("deleting wide rows one by one frees their space", async () => {
  const database = countingDatabase();
  const storage = await LevelStorage.over(database);
  await using db = await Khonsu.open({ storage });
  await db.transact((tx) => tx.defineTable("items", Item));
  const name = "x".repeat(10_000);
  for (let id = 0; id < 400; id++)
    await db.transact((tx) => tx.table("items", Item).insert({ id, price: 1, name }));
  for (let id = 0; id < 400; id += 10)
    await db.transact((tx) => {
      for (let i = id; i < id + 10; i++) tx.table("items", Item).delete(i);
    });
  await storage.settle();
  expect((await recordsIn(database)).bytes).toBeLessThan(500_000);
});

test("the log of a table that has shrunk is as short as that of a new one", async () => {
  const database = countingDatabase();
  await using db = await open(database);
  const rows = Array.from({ length: 65 }, (_, id) => ({ id, price: 1, name: "x".repeat(20_000) }));
  await db.transact((tx) => tx.write("items", Item.toBatch(rows)));
  const update = async (times: number) => {
    for (let price = 0; price < times; price++)
      await db.transact((tx) => tx.table("items", Item).update(0, { price }));
  };
  // A checkpoint writes a wide chunk, and then all its other rows go in a commit that is not logged.
  await update(130);
  await db.transact((tx) => tx.table("items", Item).deleteRange({ from: [1] }));
  await update(600);
  expect((await recordsIn(database)).log).toBeLessThan(130);
});

test("many changes in one commit are logged as their chunks, and free mostly deleted segments", async () => {
  const database = countingDatabase();
  const storage = await LevelStorage.over(database);
  await using db = await Khonsu.open({ storage });
  await db.transact((tx) => tx.write("items", items(20_000)));
  await db.transact((tx) => {
    for (let id = 0; id < 4 * 4096; id++) tx.table("items", Item).delete(id);
  });
  expect(database.written.at(-1)).toBeLessThan(500);
  await storage.settle();
  expect(await recordsIn(database)).toMatchObject({ segment: 0, log: 0 });
});

test("an ordered dictionary keeps its order when the only chunk with rows becomes empty", async () => {
  const size = new Dictionary(new Utf8(), new Int32(), undefined, true);
  const Sized = rowType({ id: new Int32(), size }, { key: "id" });
  const database = countingDatabase();
  {
    await using db = await open(database);
    const first = Array.from({ length: 4096 }, (_, id) => ({ id, size: ["small", "large"][id % 2]! }));
    await db.transact((tx) => first.map((row) => tx.table("t", Sized).insert(row)));
    await db.transact((tx) => tx.table("t", Sized).insert({ id: -1, size: "large" }));
    await db.transact((tx) => first.map(({ id }) => tx.table("t", Sized).delete(id)));
  }
  await using db = await open(database);
  const sizes = await db.transact((tx) => tx.read("t")!.getChild("size")!);
  expect([[...sizes], [...sizes.data[0]!.dictionary!]]).toEqual([["large"], ["small", "large"]]);
});

/** A table with the row id 0, whose only log record has these changes and a valid checksum. */
async function withLogRecord(changes: LogEntry["changes"]): Promise<LevelDatabase> {
  const database = countingDatabase();
  {
    await using db = await open(database);
    await db.transact((tx) => tx.write("items", items(1)));
    await db.transact((tx) => tx.table("items", Item).update(0, { price: 5 }));
    await db.transact((tx) => tx.write("other", items(1)));
  }
  const key = numberedKey(TAG.log, "items", 0);
  const [old, headRecord] = await database.getMany([key, HEAD_KEY]);
  const head = decodeHead(headRecord!)!;
  const totals = Object.assign(new Totals(), head);
  const value = encodeLog(head.timestamp, { entries: [{ addedFrom: 0, changes }] });
  totals.remove(seal(key, old!), old!.byteLength);
  totals.add(seal(key, value), value.byteLength);
  const puts = [
    { type: "put" as const, key, value },
    { type: "put" as const, key: HEAD_KEY, value: encodeHead(HEAD_KEY, totals) },
  ];
  await database.batch(puts, { sync: true });
  return database;
}

test.each([
  ["there is no row 7", 7, [undefined, 1]],
  ["row 0 already exists", -1, [1, 1]],
  ["names column 4 of 3", 0, [undefined, undefined, undefined, 1]],
  ["cannot hold", 0, [undefined, "text"]],
])("a log record that does not fit makes only its table unreadable: %s", async (reason, rowId, cells) => {
  const database = await withLogRecord([{ rowId, cells, key: undefined }]);
  await expect(open(database)).rejects.toMatchObject({
    code: "KHONSU_STORAGE_CORRUPT",
    message: expect.stringMatching(`log record 0 of table "items".*${reason}`),
  });
  const skipped: string[] = [];
  const salvage = { onUnreadable: (key: string) => skipped.push(key) };
  await using db = await Khonsu.open({ storage: await LevelStorage.over(database, { salvage }) });
  expect([skipped, await db.transact((tx) => tx.has("other"))]).toEqual([["items"], true]);
});

test("a record of a table that is damaged, or lost, is rejected with its location", async () => {
  const database = countingDatabase();
  const db = await Khonsu.open({ storage: await LevelStorage.over(database) });
  await db.transact((tx) => tx.table("items", Item).upsert({ id: 1, price: 1, name: null }));
  await db.transact((tx) => tx.table("items", Item).upsert({ id: 2, price: 2, name: null }));
  await db.transact((tx) => tx.table("items", Item).delete(1));
  await db.close();
  const records: [Uint8Array, Uint8Array][] = [];
  for await (const record of database.iterator({ gte: Uint8Array.of(TAG.table) })) records.push(record);
  const errors: string[] = [];
  for (const [key, value] of records) {
    const damaged = Uint8Array.from(value);
    damaged[damaged.length - 1]! ^= 1;
    for (const operation of [
      { type: "put" as const, key, value: damaged },
      { type: "del" as const, key },
    ]) {
      await database.batch([operation], { sync: true });
      const error = await LevelStorage.over(database).catch((reason: unknown) => reason);
      expect(error).toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
      errors.push(String(error));
    }
    await database.batch([{ type: "put", key, value }], { sync: true });
  }
  await (await LevelStorage.over(database)).close();
  for (const place of [
    'table "items"',
    'image 0 of table "items"',
    'pack 1 of table "items"',
    'log record 0 of table "items"',
  ]) {
    expect(errors.some((error) => error.includes(place))).toBe(true);
  }
});
