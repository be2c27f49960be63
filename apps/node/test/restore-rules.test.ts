/** TB-27: backups keep rules and sequences, and a restore verifies the references at its end. */
import { join } from "node:path";
import { Khonsu, rowType, serial, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { afterAll, expect, test } from "vitest";
import { clientOf } from "../src/client/embedded-store.ts";
import { backUp, restore } from "../src/client/transfer/backup.ts";
import { exportToFile } from "../src/client/transfer/export-file.ts";
import { createProgress } from "../src/progress.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";

const directory = new TemporaryDirectory("khonsu-backup-");
afterAll(() => directory[Symbol.dispose]());
const quiet = createProgress(true);
const VIOLATED = { code: "KHONSU_CONSTRAINT_VIOLATED" };

const Show = rowType({ id: new Int32() }, { key: "id" });
const Booking = rowType(
  { id: serial(), show: new Int32() },
  { key: "id", references: { ofShow: { on: ["show"], table: "shows" } }, checks: { real: ["show", ">", 0] } },
);

const book = (db: Khonsu, show: number, table = "bookings") =>
  db.transact((tx) => tx.table(table, Booking).insert({ show }));
const addShow = (id: number) => (tx: TransactionContext) => tx.table("shows", Show).insert({ id });

/** It has the booking 1, and has deleted those up to `count`. A restore writes them before the shows. */
async function theatre(count: number): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact(addShow(1));
  for (let i = 0; i < count; i++) await book(db, 1);
  await db.transact((tx) => tx.table("bookings", Booking).deleteRange({ from: [2] }));
  return db;
}

async function backupOf(db: Khonsu): Promise<string> {
  const path = join(directory.path, "theatre.khonsu");
  await backUp(clientOf(db), path, quiet);
  return path;
}

test.each([
  ["a new backup", async () => backupOf(await theatre(5))],
  ["a stored backup", async () => join(import.meta.dirname, "fixtures/rules.khonsu")],
])("the rules of %s hold, and no key is generated again", async (_, pathOf) => {
  const db = await Khonsu.open();
  await restore(clientOf(db), await pathOf(), { exists: "fail" }, quiet);
  expect(await book(db, 1)).toBeGreaterThan(5);
  await expect(book(db, 2)).rejects.toMatchObject({ ...VIOLATED, rule: "ofShow" });
  await expect(book(db, 0)).rejects.toMatchObject({ ...VIOLATED, rule: "real" });
  await expect(db.transact((tx) => tx.table("shows", Show).delete(1))).rejects.toMatchObject(VIOLATED);
});

test("a restore lowers no sequence, whether or not the target's table is the one that was backed up", async () => {
  const source = await theatre(2);
  const path = await backupOf(source);
  for (let i = 0; i < 20; i++) await book(source, 1);
  // A copy has no reserved values in memory.
  const copy = await Khonsu.open();
  const later = join(directory.path, "later.khonsu");
  await backUp(clientOf(source), later, quiet);
  await restore(clientOf(copy), later, { exists: "fail" }, quiet);
  for (const target of [copy, await theatre(22)]) {
    await restore(clientOf(target), path, { exists: "replace" }, quiet);
    expect(await book(target, 1)).toBeGreaterThan(22);
  }
});

test("a restore that replaces a parent keeps the target's referrers, and names their orphans", async () => {
  const path = await backupOf(await theatre(1));
  const db = await theatre(1);
  await db.transact(addShow(2));
  await book(db, 2, "gifts");
  await book(db, 2, "prizes");
  await expect(restore(clientOf(db), path, { exists: "replace" }, quiet)).rejects.toMatchObject({
    ...VIOLATED,
    message: expect.stringMatching(/^All keys are restored.*"gifts".*"ofShow".*"prizes"/),
  });
  const { rules } = (await db.transact((tx) => tx.describeTable("shows")))!;
  expect(rules!.referrers.toSorted()).toEqual(["bookings", "gifts", "prizes"]);
  await db.transact(addShow(2));
  await expect(db.transact((tx) => tx.table("shows", Show).delete(2))).rejects.toMatchObject(VIOLATED);
});

test("an export to one file leaves out the marks of the sequences", async () => {
  const db = await Khonsu.open();
  await db.transact((tx) => tx.table("only", rowType({ id: serial() }, { key: "id" })).insert({}));
  const exported = await exportToFile(clientOf(db), join(directory.path, "all.csv"), {} as never, quiet);
  expect(exported).toMatchObject({ keys: 1, rows: 1 });
});
