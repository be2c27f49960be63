/** Large batches that one transaction appends stay in their buffers, with gaps between their row ids. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu, rowType } from "@khonsu/core";
import { Int32, type RecordBatch, Utf8 } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { LevelStorage } from "../src/index.ts";

const Note = rowType(
  { name: new Utf8(), n: new Int32(), text: new Utf8() },
  { key: "name", indexes: { byN: { on: ["n"] } } },
);
const noteOf = (n: number) => ({ name: `note ${n}`, n, text: String(n).repeat(300) });
const batchOf = (from: number, count = 1500) =>
  Note.toBatch(Array.from({ length: count }, (_, i) => noteOf(from + i)));

test("they are not copied, are reported to a watch, and can be changed before and after a restart", async () => {
  const directory = mkdtempSync(join(tmpdir(), "khonsu-shared-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const open = async () => Khonsu.open({ storage: await LevelStorage.open(directory) });
  const numbers = (db: Khonsu) => db.transact((tx) => [...tx.table("t", Note).rows()].map(({ n }) => n));
  const batches = [0, 1500, 3000, 4500].map((from) => batchOf(from));
  const expected = Array.from({ length: 6000 }, (_, i) => i);
  {
    await using db = await open();
    await db.transact((tx) => tx.defineTable("t", Note));
    const watch = db.watch({ prefix: "t" });
    await db.transact((tx) => batches.map((batch) => tx.append("t", batch)));
    const buffersOf = (some: readonly RecordBatch[]) =>
      some.map((batch) => batch.getChild("text")!.data[0]!.values.buffer);
    const stored = buffersOf((await db.transact((tx) => tx.readTable("t")))!.batches);
    expect(buffersOf(batches).map((buffer) => stored.includes(buffer))).toEqual([true, true, true, true]);
    for await (const { changes } of watch) {
      expect(changes[0]!.rows!.put.numRows).toBe(6000);
      break;
    }
    await db.transact((tx) => {
      tx.table("t", Note).update("note 1500", { n: -1 });
      tx.table("t", Note).insert(noteOf(6000));
    });
    const repeated = db.transact(
      (tx) =>
        [7000, 8499].map((from) => tx.append("t", batchOf(from))) && tx.append("t", batchOf(10_000, 3000)),
    );
    await expect(repeated).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  }
  await using db = await open();
  expect(await numbers(db)).toEqual([...expected.with(1500, -1), 6000]);
  expect(await db.transact((tx) => tx.table("t", Note).by("byN").get(4500))).toEqual(noteOf(4500));
  expect(batches[1]!.get(0)!.n).toBe(1500);
});
