/** Tests range reads over many rows that the transaction, or later commits, have changed. */
import { Int32 } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { UndoLog } from "../src/engine/undo/undo-log.ts";
import { Khonsu, rowType } from "../src/index.ts";

const Job = rowType(
  { id: new Int32(), due: new Int32() },
  { key: "id", indexes: { byDue: { on: ["due"] } } },
);
const ROWS = 1000;

async function jobs() {
  const db = await Khonsu.open();
  await db.transact((tx) => {
    for (let id = 0; id < ROWS; id++) tx.table("jobs", Job).insert({ id, due: id });
  });
  return db;
}

/** Counts how often the visibility of a row is checked. */
function countChecks() {
  const spy = vi.spyOn(UndoLog.prototype, "newestAfter");
  onTestFinished(() => spy.mockRestore());
  return spy.mock.calls;
}

test.each([false, true])(
  "emptying a queue checks a bounded number of rows per read; reverse: %s",
  async (reverse) => {
    await using db = await jobs();
    using tx = db.begin();
    const checks = countChecks();
    for (let i = 0; i < ROWS; i++) {
      const [job] = tx.table("jobs", Job).by("byDue").page({ limit: 1, reverse }).rows;
      expect(job?.id).toBe(reverse ? ROWS - 1 - i : i);
      tx.table("jobs", Job).delete(job!.id);
    }
    expect(tx.table("jobs", Job).by("byDue").page().rows).toEqual([]);
    expect(checks.length).toBeLessThan(100 * ROWS);
  },
);

test("an old snapshot pages through rows that have all moved", async () => {
  await using db = await jobs();
  using old = db.begin({ readOnly: true });
  await db.transact((tx) => {
    for (let id = 0; id < ROWS; id++) tx.table("jobs", Job).update(id, { due: 2 * ROWS - id });
  });
  const checks = countChecks();
  for (let due = 0; due < ROWS; due++)
    expect(
      old
        .table("jobs", Job)
        .by("byDue")
        .page({ from: [due], limit: 1 }).rows,
    ).toEqual([{ id: due, due }]);
  expect(checks.length).toBeLessThan(100 * ROWS);
});

test("rows that were skipped are seen again after a rollback to a savepoint", async () => {
  await using db = await jobs();
  using tx = db.begin();
  const table = tx.table("jobs", Job);
  table.deleteRange({ to: [40] });
  tx.savepoint("half");
  table.deleteRange({ to: [100] });
  expect(table.page({ limit: 1 }).rows[0]?.id).toBe(100);
  tx.rollbackTo("half");
  expect(table.page({ limit: 1 }).rows[0]?.id).toBe(40);
});

test.each(["before", "within"])(
  "undone blocks keep the reads of a queue short; read %s them",
  async (when) => {
    await using db = await jobs();
    using tx = db.begin();
    const table = tx.table("jobs", Job);
    const checks = countChecks();
    for (let id = 0; id < ROWS; id++) {
      if (when === "before") expect(table.page({ limit: 1 }).rows[0]?.id).toBe(id);
      tx.savepoint("job");
      table.update(id, { due: -1 });
      if (when === "within") expect(table.page({ limit: 1 }).rows).toEqual([{ id, due: -1 }]);
      tx.rollbackTo("job");
      tx.release("job");
      table.delete(id);
    }
    expect(checks.length).toBeLessThan(100 * ROWS);
  },
);

test.each([false, true])(
  "an undone deletion splits the rows that are skipped; reverse: %s",
  async (reverse) => {
    await using db = await jobs();
    using tx = db.begin();
    const table = tx.table("jobs", Job);
    const kept = [0, 300, 301, 640, ROWS - 1];
    const idsLeft = () =>
      table
        .by("byDue")
        .page({ reverse })
        .rows.map(({ id }) => id);
    for (let id = 0; id < ROWS; id++) if (!kept.includes(id)) table.delete(id);
    tx.savepoint("kept");
    for (const id of kept) table.delete(id);
    expect(idsLeft()).toEqual([]);
    tx.rollbackTo("kept");
    expect(idsLeft()).toEqual(reverse ? kept.toReversed() : kept);
    expect(idsLeft()).toEqual(reverse ? kept.toReversed() : kept);
  },
);

test("a row that was read back cannot replace another commit, even if it is written again", async () => {
  await using db = await jobs();
  using tx = db.begin({ onConflict: "replace" });
  const table = tx.table("jobs", Job);
  table.upsert({ id: 1, due: 5 });
  table.upsert({ id: 1, due: table.get(1)!.due + 1 });
  await db.transact((other) => other.table("jobs", Job).update(1, { due: 9 }));
  await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
});

test("an insert finds its unique value among many own rows, as long as one has it", async () => {
  const User = rowType(
    { id: new Int32(), code: new Int32() },
    { key: "id", indexes: { byCode: { on: ["code"], unique: true } } },
  );
  await using db = await Khonsu.open();
  using tx = db.begin();
  const users = tx.table("users", User);
  const insert = (code: number) => () => users.insert({ id: 100 + code, code });
  for (let id = 0; id < 30; id++) users.insert({ id, code: id });
  tx.savepoint("s");
  users.update(20, { code: 50 });
  for (const code of [0, 29, 50]) expect(insert(code)).toThrow("byCode");
  expect(insert(20)).not.toThrow();
  tx.rollbackTo("s");
  expect(insert(20)).toThrow("byCode");
  expect(insert(50)).not.toThrow();
});
