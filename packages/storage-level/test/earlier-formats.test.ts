/**
 * Opens stores that the first releases have written, changes single rows, and opens them again. The files
 * are in `earlier-stores.json`, compressed.
 */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import { TAG } from "../src/key-codec.ts";
import { openDatabase } from "../src/node/open-database.ts";
import { unpacked, WRITTEN } from "./earlier-stores.ts";
import { contentsOf, expectedContents, FURTHER_CHANGES } from "./sample-history.ts";
import { SimulatedDisk } from "./simulated-disk.ts";
import { storeFormatAt } from "./stored-format.ts";
import { checkingIndexes } from "./stored-indexes.ts";

const Item = rowType({ id: new Int32(), price: new Float64(), name: optional(new Utf8()) }, { key: "id" });

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-earlier-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

test.each([
  [1, false],
  [2, true],
  [3, true],
])("a store of version %i opens without data loss, and accepts row changes", async (version, sync) => {
  const location = await unpacked(`version ${version}`, root);
  const open = async (isSynced = sync) =>
    Khonsu.open({ storage: await LevelStorage.open({ location, sync: isSynced }) });
  const rowsIn = (db: Khonsu) => db.transact((tx) => [...tx.table("items", Item).rows()]);
  let db = await open();
  expect(await rowsIn(db)).toEqual(WRITTEN);
  expect(await db.transact((tx) => [...tx.read("words")!.getChild("word")!])).toEqual(["x", "y", null, "x"]);
  expect(await db.transact((tx) => tx.has("gone"))).toBe(false);
  await db.close();
  expect(await storeFormatAt(location)).toMatchObject({ version });

  db = await open();
  await db.transact((tx) => tx.write("other", Item.toBatch([])));
  await db.close();
  expect(await storeFormatAt(location)).toMatchObject({ version: 7 });

  db = await open();
  await db.transact((tx) => {
    tx.table("items", Item).update(3, { name: "new" });
    tx.table("items", Item).delete(5);
  });
  await db.close();
  expect(await storeFormatAt(location)).toMatchObject({ version: 7 });
  // With its journal, or without it, the store is the same.
  db = await open(!sync);
  const expected = WRITTEN.filter(({ id }) => id !== 5);
  expected[3] = { ...expected[3]!, name: "new" };
  expect(await rowsIn(db)).toEqual(expected);
  await db.transact((tx) => tx.table("items", Item).delete(6));
  await db.close();
  db = await open();
  expect(await rowsIn(db)).toEqual(expected.filter(({ id }) => id !== 6));
  await db.close();
});

test.each([4, 5, 6, 7])(
  "a stored directory with rows of version %i opens whole, and accepts row changes",
  async (version) => {
    const location = await unpacked(`rows of version ${version}`, root);
    const open = async () => Khonsu.open({ storage: await LevelStorage.open(location) });
    {
      await using db = await open();
      expect(await contentsOf(db)).toEqual(await expectedContents());
    }
    for (const [i, change] of FURTHER_CHANGES.entries()) {
      {
        await using db = await open();
        await db.transact(change);
      }
      await using db = await open();
      expect(await contentsOf(db)).toEqual(await expectedContents(i + 1));
    }
    expect(await storeFormatAt(location)).toMatchObject({ version: 7 });
  },
);

test("tables of version 4 open although their schemas have lost a byte order mark and a lone surrogate", async () => {
  const location = await unpacked("names of version 4", root);
  const keys = ["working", "declared", "put"];
  const rows = [1, 2, 3, 4].map((id) => ({ id, "n\ufffd": 10 * id }));
  for (const count of [2, 3]) {
    await using db = await Khonsu.open({ storage: await LevelStorage.open(location) });
    for (const key of keys) {
      expect(await db.transact((tx) => [...tx.table(key).rows()])).toEqual(rows.slice(0, count));
      await db.transact((tx) => tx.table(key).insert(rows[count]!));
    }
    expect(await db.transact((tx) => tx.table("declared").by("byN").get(20))).toEqual(rows[1]);
  }
});

test.each([4, 5, 6])(
  "a large table of version %i gets its image after any write, and opens at each step",
  async (version) => {
    const database = await openDatabase(await unpacked(`rows of version ${version}`, root), {
      journaled: true,
    });
    const disk = new SimulatedDisk(true);
    for await (const [key, value] of database.iterator({}))
      await disk.database.batch([{ type: "put", key, value }], { sync: true });
    await database.close();
    const keysOf = (tag: number) =>
      [...disk.records.keys()].filter((key) =>
        key.startsWith(`0${tag.toString(16)}${Buffer.from("counts").toString("hex")}`),
      );
    const earlier = () => [TAG.segment, TAG.chunk, TAG.row, TAG.log].flatMap(keysOf);
    expect(earlier().length).toBeGreaterThan(1);
    const states: SimulatedDisk[] = [];
    disk.onStep = () => states.push(disk.copy());
    {
      await using db = await Khonsu.open({ storage: await disk.open() });
      await db.transact((tx) => tx.write("other", Item.toBatch([])));
    }
    expect([earlier(), keysOf(TAG.image).length]).toEqual([[], 1]);
    expect(states.length).toBeGreaterThan(2);
    for (const state of states) {
      for (const [i, change] of [() => {}, ...FURTHER_CHANGES].entries()) {
        await using db = await Khonsu.open({ storage: checkingIndexes(await state.open()) });
        await db.transact(change);
        expect(await contentsOf(db)).toEqual(await expectedContents(i));
      }
    }
  },
);

test("the stored directory of version 7 has files, replaced chunks and indexes, all of which are used", async () => {
  const counts = { indexes: 0 };
  const location = await unpacked("rows of version 7", root);
  await using db = await Khonsu.open({ storage: checkingIndexes(await LevelStorage.open(location), counts) });
  const notes = await db.transact((tx) => [...tx.table("notes").rows()]);
  expect(notes).toEqual(
    Array.from({ length: 300 }, (_, id) => ({ id, text: "n".repeat(id < 200 ? 4000 : 10) })),
  );
  expect(counts.indexes).toBeGreaterThan(0);
});
