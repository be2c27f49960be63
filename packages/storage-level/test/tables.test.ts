/**
 * Tests that a change of a row writes about as much as the row, and that a table with many changes still has
 * few records.
 */
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Prng } from "@khonsu/testkit/simulator";
import { Float64, Int32, makeData, RecordBatch, Struct, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { type LevelDatabase, LevelStorage } from "../src/index.ts";
import { TAG } from "../src/key-codec.ts";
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

async function recordsIn(database: LevelDatabase): Promise<Record<"segment" | "chunk" | "row", number>> {
  const counts = { segment: 0, chunk: 0, row: 0 };
  for await (const [key] of database.iterator({ gte: Uint8Array.of(TAG.segment) })) {
    if (key[0] === TAG.segment) counts.segment++;
    if (key[0] === TAG.chunk) counts.chunk++;
    if (key[0] === TAG.row) counts.row++;
  }
  return counts;
}

test("one changed row of a million writes less than a kilobyte, as one of ten does", async () => {
  const written: number[] = [];
  for (const rows of [10, 1_000_000]) {
    const database = countingDatabase();
    const db = await Khonsu.open({ storage: await LevelStorage.over(database) });
    await db.transact((tx) => tx.write("items", items(rows)));
    const change = (id: number) =>
      db.transact((tx) => tx.table("items", Item).update(id, { price: 0.5, name: "new" }));
    await change(3);
    await change(4);
    written.push(database.written.at(-1)!);
    await db.close();
  }
  expect(written[0]).toBe(written[1]);
  expect(written[0]).toBeLessThan(1000);
});

test("changes all over a table leave few row records, and eventually none of the original segments", async () => {
  const random = new Prng("tables");
  const database = countingDatabase();
  const rows = 20_000;
  let db = await Khonsu.open({ storage: await LevelStorage.over(database) });
  await db.transact((tx) => tx.write("items", items(rows)));
  const expected = Float64Array.from({ length: rows }, (_, id) => id);
  for (let round = 1; round <= 60; round++) {
    await db.transact((tx) => {
      const table = tx.table("items", Item);
      for (let i = 0; i < 40; i++) {
        const id = random.integer(0, rows);
        table.update(id, { price: -round });
        expected[id] = -round;
      }
    });
    const { row } = await recordsIn(database);
    expect(row).toBeLessThan(rows / 32 + 128);
  }
  expect(await recordsIn(database)).toMatchObject({ segment: 0, chunk: Math.ceil(rows / 4096) });
  await db.close();
  db = await Khonsu.open({ storage: await LevelStorage.over(database) });
  const found = await db.transact((tx) => Array.from(tx.table("items", Item).rows(), ({ price }) => price));
  expect(found).toEqual([...expected]);
  await db.close();
});

test("a row that is inserted and deleted leaves one record, and an empty table keeps its schema", async () => {
  const database = countingDatabase();
  let db = await Khonsu.open({ storage: await LevelStorage.over(database) });
  await db.transact((tx) => tx.table("items", Item).upsert({ id: 1, price: 1, name: null }));
  for (let i = 0; i < 20; i++) {
    await db.transact((tx) => tx.table("items", Item).upsert({ id: 1, price: i, name: "again" }));
  }
  await db.transact((tx) => tx.table("items", Item).delete(1));
  expect((await recordsIn(database)).row).toBe(1);
  await db.close();
  db = await Khonsu.open({ storage: await LevelStorage.over(database) });
  const left = await db.transact((tx) => tx.read("items")!);
  expect([left.numRows, left.schema.names]).toEqual([0, ["id", "price", "name"]]);
  await db.close();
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
  for (const place of ['table "items"', 'chunk 0 of table "items"', 'row 0 of table "items"']) {
    expect(errors.some((error) => error.includes(place))).toBe(true);
  }
});
