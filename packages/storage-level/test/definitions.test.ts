/** Definitions of tables on disk: store format 4 (TB-1). */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import { unpacked } from "./earlier-stores.ts";
import { storeFormatAt } from "./stored-format.ts";

const COLUMNS = { id: new Int32(), price: new Float64(), name: optional(new Utf8()) };
const Item = rowType(COLUMNS, { key: "id", indexes: { byName: { on: ["name"], unique: true } } });

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-definitions-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

const open = async (location: string) => Khonsu.open({ storage: await LevelStorage.open(location) });

async function expectItems(db: Khonsu): Promise<void> {
  await db.transact((tx) => {
    expect(tx.describeTable("items")).toMatchObject({ isDeclared: true, key: ["id"], rowCount: 313 });
    expect(tx.table("items", Item).by("byName").get("item 8")).toEqual({ id: 8, price: 2, name: "item 8" });
  });
  const duplicate = db.transact((tx) =>
    tx.table("items", Item).upsert({ id: 900, price: 0, name: "item 8" }),
  );
  await expect(duplicate).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
}

test.each([1, 2])("a store of version %i takes a definition", async (version) => {
  const location = await unpacked(`version ${version}`, root);
  {
    await using db = await open(location);
    await db.transact((tx) => tx.defineTable("items", Item));
  }
  expect(await storeFormatAt(location)).toMatchObject({ version: 7 });
  await using db = await open(location);
  await expectItems(db);
});

test("a stored directory of version 4 opens without data loss", async () => {
  await using db = await open(await unpacked("version 4", root));
  await expectItems(db);
});

test("each change of a definition survives a restart", async () => {
  const location = await unpacked("version 4", root);
  const Noted = rowType({ ...COLUMNS, note: optional(new Utf8()) }, { key: "id" });
  const changes: Parameters<Khonsu["transact"]>[0][] = [
    (tx) => tx.defineTable("items", Noted),
    (tx) => tx.table("items", Noted).update(8, { note: "new" }),
    (tx) => tx.alterTable("items", { rename: { id: "number" }, drop: ["price"] }),
    (tx) => tx.write("items", tx.read("items")!.slice(5, 20)),
    (tx) => tx.alterTable("items", { dropIndexes: ["byName"] }),
    (tx) => tx.table("items").deleteRange({}),
  ];
  const stateOf = (db: Khonsu) =>
    db.transact((tx) => JSON.stringify([tx.describeTable("items"), tx.table("items").page().rows]));
  for (const change of changes) {
    let db = await open(location);
    await db.transact(change);
    const expected = await stateOf(db);
    await db.close();
    db = await open(location);
    expect(await stateOf(db), String(change)).toBe(expected);
    await db.close();
  }
});

test("a column that became required after its nulls were deleted stays required", async () => {
  const location = await unpacked("version 4", root);
  const Named = rowType({ ...COLUMNS, name: new Utf8() }, { key: "id" });
  {
    await using db = await open(location);
    await db.transact((tx) =>
      tx
        .table("items", Item)
        .by("byName")
        .delete({ prefix: [null] }),
    );
    await db.transact((tx) => tx.defineTable("items", Named));
  }
  await using db = await open(location);
  expect(await db.transact((tx) => tx.table("items", Named).page().rows.length)).toBe(208);
  const adding = db.transact((tx) => tx.table("items", Item).insert({ id: 900, price: 0 }));
  await expect(adding).rejects.toMatchObject({ code: "KHONSU_SCHEMA_MISMATCH" });
});
