/** Wide cells of a batch reach a table, its replicas, its history and its storage as Arrow (RW-20). */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu, optional, rowType, type Transaction } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { Random } from "@khonsu/testkit/internal";
import { Field, Int32, Struct, Utf8 } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const COLUMNS = {
  id: new Int32(),
  n: new Int32(),
  text: new Utf8(),
  nested: optional(new Struct([new Field("text", new Utf8(), true)])),
};
const Note = rowType(COLUMNS, { key: "id", indexes: { byN: { on: ["n"] } } });

function notes(first: number, count: number, n: number) {
  return Array.from({ length: count }, (_, i) => {
    const text = `é ${n} ${first + i}`.padEnd(200 + (i % 5));
    return { id: first + i, n, text, nested: (i + n) % 7 === 0 ? null : { text } };
  });
}

const read = (tx: Transaction) => tx.readTable("t")!.batches.flatMap((batch) => [...Note.rows(batch)]);
const isSame = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);

async function filled<S extends Khonsu>(db: S, rows: number): Promise<S> {
  await db.transact((tx) => {
    tx.defineTable("t", Note);
    tx.write("t", Note.toBatch(notes(0, rows, 0)));
  });
  return db;
}

test.each([1, 2, 3])("batches among changes of single rows match a map, with seed %i", async (seed) => {
  const random = new Random(seed);
  const directory = await mkdtemp(join(tmpdir(), "khonsu-wide-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const storage = await LevelStorage.open(directory);
  await using db = await filled(await SharedKhonsu.open({ storage }), 3900);
  await using other = await SharedKhonsu.join(db.handle);
  const model = new Map(notes(0, 3900, 0).map((row) => [row.id, row]));
  const watch = db.watch({ key: "t" });
  const puts: unknown[] = [];
  for (let n = 1, end = 3900; n <= 24; n++) {
    using old = n % 4 === 0 ? other.begin({ readOnly: true }) : undefined;
    const before = [...model.values()];
    const isAppend = random.chance(4);
    const first = isAppend ? end : end - random.below(600);
    const rows = notes(first, random.chance(4) ? 1 : 100 + random.below(200), n);
    const parts = rows.length > 220 ? [rows.slice(110), rows.slice(0, 110)] : [rows];
    await random.pick([db, other]).transact((tx) => {
      for (const part of parts) tx[isAppend ? "append" : "upsert"]("t", Note.toBatch(part));
      if (n % 5 === 0) expect(tx.table("t", Note).get(first)).toEqual(rows[0]);
    });
    for (const row of parts.flat()) model.set(row.id, row);
    puts.push(rows);
    end = Math.max(end, first + rows.length);
    if (random.chance(4)) {
      await db.transact((tx) => tx.table("t", Note).delete(first));
      model.delete(first);
      puts.push([]);
    }
    if (n % 3 === 0) expect(isSame(await db.transact(read), [...model.values()])).toBe(true);
    if (old !== undefined) expect(isSame(read(old), before)).toBe(true);
    const page = await other.transact((tx) =>
      tx
        .table("t", Note)
        .by("byN")
        .page({ prefix: [n], limit: 300 }),
    );
    expect(page.rows).toEqual(rows.filter(({ id }) => model.has(id)));
  }
  for (const rows of puts) {
    const { put } = (await watch.next()).value!.changes[0]!.rows!;
    expect(Note.rows(put).toSorted((a, b) => a.id - b.id)).toEqual(rows);
  }
  await db.close();
  await using reopened = await Khonsu.open({ storage: await LevelStorage.open(directory) });
  expect(isSame(await reopened.transact(read), [...model.values()])).toBe(true);
});

test.each([
  ["append", 1000],
  ["upsert", 300],
] as const)("an %s shares the buffers of its batch", async (method, first) => {
  await using db = await filled(await Khonsu.open(), 1000);
  const batch = Note.toBatch(notes(first, 200, 1));
  await db.transact((tx) => tx[method]("t", batch));
  const { batches } = await db.transact((tx) => tx.readTable("t")!);
  expect(batches[1]!.data.children[2]!.values === batch.data.children[2]!.values).toBe(true);
});

test.each([
  ["a small part of a batch", () => Note.toBatch(notes(1000, 2000, 1)).slice(0, 200)],
  ["text that does not change", () => Note.toBatch(notes(0, 200, 0))],
])("%s keeps no buffer of the caller", async (_, make) => {
  await using db = await filled(await Khonsu.open(), 1000);
  const batch = make();
  await db.transact((tx) => tx.upsert("t", batch));
  const { batches } = await db.transact((tx) => tx.readTable("t")!);
  expect(batches.some(({ data }) => data.children[2]!.values === batch.data.children[2]!.values)).toBe(false);
});

test("batches that are mostly replaced do not stay in memory", async () => {
  await using db = await filled(await Khonsu.open(), 1000);
  for (let n = 1; n <= 10; n++) await db.transact((tx) => tx.upsert("t", Note.toBatch(notes(n, 900, n))));
  const { batches } = await db.transact((tx) => tx.readTable("t")!);
  expect(new Set(batches.map(({ data }) => data.children[2]!.values.buffer)).size).toBeLessThan(3);
});

test("a later write of a row, and its rollback, combine with the batch", async () => {
  await using db = await filled(await Khonsu.open(), 0);
  const rows = notes(0, 200, 1);
  await db.transact((tx) => {
    tx.upsert("t", Note.toBatch(rows));
    tx.table("t", Note).update(5, { n: 2 });
    tx.savepoint("s");
    tx.upsert("t", Note.toBatch(notes(0, 200, 3)));
    tx.rollbackTo("s");
  });
  expect(await db.transact(read)).toEqual(rows.with(5, { ...rows[5]!, n: 2 }));
});

test("an index that another commit has added gets the wide cells", async () => {
  await using db = await filled(await Khonsu.open(), 1000);
  const Indexed = rowType(COLUMNS, { key: "id", indexes: { byText: { on: ["text"] } } });
  const rows = notes(0, 200, 1);
  const writer = db.begin({ isolation: "read-committed" });
  writer.upsert("t", Note.toBatch(rows));
  await db.transact((tx) => tx.defineTable("t", Indexed));
  await writer.commit();
  expect(await db.transact((tx) => tx.table("t", Indexed).by("byText").get(rows[7]!.text))).toEqual(rows[7]);
});
