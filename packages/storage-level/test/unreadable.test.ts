/** Records that cannot be read back are never written, and stores that have some are salvaged (SF-15). */
import { mkdtemp, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CommitTimestamp, Khonsu, list, RowCodec, rowType } from "@khonsu/core";
import { loadRows } from "@khonsu/core/tables";
import * as own from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { LevelStorage, type SalvageOptions } from "../src/index.ts";
import { unpacked } from "./earlier-stores.ts";

const foreign = createRequire(import.meta.url)("apache-arrow") as typeof own;

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-unreadable-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

const open = async (location: string, salvage?: SalvageOptions) =>
  Khonsu.open({ storage: await LevelStorage.open({ location, salvage }) });

const contentsOf = (db: Khonsu) =>
  db.transact((tx) =>
    Object.fromEntries([...tx.scan()].map(([key, rows]) => [key, JSON.stringify(rows.toArray(), asText)])),
  );

const asText = (_: string, value: unknown) => (typeof value === "bigint" ? String(value) : value);

test.each([
  ["numbers", () => new foreign.Float64(), 1.5],
  ["text", () => new foreign.Utf8(), "a"],
  ["lists", () => new foreign.List(new foreign.Field("item", new foreign.Int32(), true)), [1]],
  ["categories", () => new foreign.Dictionary(new foreign.Utf8(), new foreign.Int8()), "a"],
])("the storage converts %s of another copy of apache-arrow", async (_, type, value) => {
  const chunks = new foreign.Table({ a: foreign.vectorFromArray([value], type()) }).batches;
  const storage = await LevelStorage.open(root);
  const mutations = [{ kind: "put" as const, key: "t", chunks }];
  await storage.write([{ timestamp: 1 as CommitTimestamp, mutations }]);
  await storage.close();
  await using db = await open(root);
  expect(await contentsOf(db)).toEqual({ t: JSON.stringify([{ a: value }]) });
});

test("every way into a store converts the types of another copy of apache-arrow", async () => {
  const [id, price] = [new foreign.Int32(), new foreign.Float64()];
  const row = { id: 1, price: 1.5 };
  const batch = () =>
    foreign.tableFromArrays({ id: Int32Array.of(1), price: Float64Array.of(1.5) }).batches[0]!;
  const Flat = rowType({ id, price }, { key: "id" });
  const Nested = rowType({ id, prices: list(price) }, { key: "id" });
  {
    await using db = await open(root);
    await db.transact((tx) => {
      for (const mode of ["write", "append", "upsert", "replace"] as const)
        loadRows(tx, mode, batch(), { mode });
      tx.update("update", batch);
      tx.write("codec", new RowCodec(batch().schema).toBatch([row]));
      tx.table("flat", Flat).insert(row);
      tx.table("nested", Nested).insert({ id: 1, prices: [1.5] });
      tx.defineTable("defined", { schema: batch().schema, key: "id" });
      tx.table("defined").insert(row);
    });
  }
  await using db = await open(root);
  const { nested, ...others } = await contentsOf(db);
  expect(nested).toBe('[{"id":1,"prices":[1.5]}]');
  expect(Object.values(others)).toEqual(Array(8).fill(JSON.stringify([row])));
});

/**
 * The command of an earlier release has renamed tables to goods, names, notes and prices, and has added a
 * column to stock. The values of notes and stock were not stored.
 */
const ALTERED = "altered tables";

async function salvaged(types: Record<string, Record<string, own.DataType>>) {
  const skipped: string[] = [];
  const schemaOf = (columns: Record<string, own.DataType>) =>
    new own.Schema(Object.entries(columns).map(([name, type]) => new own.Field(name, type)));
  await using db = await open(await unpacked(ALTERED, root), {
    onUnreadable: (key) => skipped.push(key),
    columnTypes: new Map(Object.entries(types).map(([key, columns]) => [key, schemaOf(columns)])),
  });
  return { skipped: skipped.sort(), contents: await contentsOf(db) };
}

test("a store with altered tables does not open as it is", async () => {
  await expect(open(await unpacked(ALTERED, root))).rejects.toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
});

test("its other tables are salvaged, and no column is read as a guessed type", async () => {
  expect(await salvaged({})).toEqual({
    skipped: ["goods", "notes", "prices", "stock"],
    contents: { names: '[{"name":"tea"}]', other: '[{"id":"1","n":"5"}]', zones: '[{"id":7}]' },
  });
});

test("with their types, so are the tables whose values were stored", async () => {
  const [int, price] = [new own.Int32(), new own.Float64()];
  const stock = { sku: new own.Int64(), reserved: int };
  expect(await salvaged({ goods: { sku: int, price }, prices: { price }, stock })).toMatchObject({
    skipped: ["notes", "stock"],
    contents: {
      goods: '[{"sku":1,"price":1.5},{"sku":2,"price":2.5},{"sku":3,"price":null}]',
      prices: '[{"name":"tea","price":1.5}]',
    },
  });
});

test("a type of another kind or width is refused", async () => {
  const types = {
    goods: { sku: new own.Int16(), price: new own.Float64() },
    prices: { price: new own.Int64() },
  };
  expect((await salvaged(types)).skipped).toEqual(["goods", "notes", "prices", "stock"]);
});
