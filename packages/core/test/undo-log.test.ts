/** The undo log of a table stays small while transactions are idle, and still gives their snapshots. */

import { howMany } from "@khonsu/properties/how-many";
import { Int32, Utf8 } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { UndoLog } from "../src/engine/undo/undo-log.ts";
import { UndoRecord } from "../src/engine/undo/undo-record.ts";
import {
  Khonsu,
  optional,
  type RowOf,
  rowType,
  type Transaction,
  type TransactionOptions,
} from "../src/index.ts";

const Item = rowType(
  { id: new Int32(), rank: new Int32(), note: optional(new Utf8()) },
  { key: "id", indexes: { byRank: { on: ["rank"] } } },
);
type Item = RowOf<typeof Item>;

const items = (tx: Transaction) => tx.table("items", Item);
/** The log is pruned when it has this many records. */
const PRUNED_AT = 2048;

async function storeOf(rows: readonly Item[]): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => {
    tx.defineTable("items", Item);
    tx.append("items", Item.toBatch(rows));
  });
  return db;
}

test.each<TransactionOptions>([
  { isolation: "read-committed" },
  { isolation: "read-committed", readOnly: true },
])("an idle transaction with %o does not keep each update of a row", async (options) => {
  const db = await storeOf([{ id: 1, rank: 0, note: null }]);
  using _idle = db.begin(options);
  for (let i = 0; i < 2 * PRUNED_AT; i++) await db.transact((tx) => items(tx).update(1, { note: `${i}` }));
  expect(db.stats().trackedRows).toBeLessThan(PRUNED_AT);
});

test("a write under read committed conflicts with a later update, whenever the log is pruned", async () => {
  const db = await storeOf([1, 2].map((id) => ({ id, rank: 0, note: null })));
  const change = (id: number) => db.transact((tx) => items(tx).update(id, { note: "other" }));
  using tx = db.begin({ isolation: "read-committed", onConflict: "fail" });
  await change(1);
  items(tx).update(1, { note: "mine" });
  await change(1);
  for (let i = 0; i < PRUNED_AT; i++) await change(2);
  await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
});

test("an idle reader does not keep each insert and deletion of one key", async () => {
  const row = { id: 1, rank: 0, note: "first" };
  const db = await storeOf([row]);
  using reader = db.begin({ readOnly: true });
  for (let rank = 0; rank < 2 * PRUNED_AT; rank++) {
    await db.transact((tx) => items(tx).delete(1));
    await db.transact((tx) => items(tx).insert({ id: 1, rank }));
  }
  expect(db.stats().trackedRows).toBeLessThan(PRUNED_AT);
  expect([items(reader).get(1), ...items(reader).rows()]).toEqual([row, row]);
});

interface Reader {
  readonly tx: Transaction;
  readonly model: ReadonlyMap<number, Item>;
  /** The ids that were written since it began; undefined if it may not write. */
  readonly written: Set<number> | undefined;
}

function checkSnapshot({ tx, model }: Reader, ids: readonly number[], random: Random): void {
  const table = items(tx);
  expect(ids.map((id) => table.get(id))).toEqual(ids.map((id) => model.get(id)));
  // So many counts fill the cache of the snapshot, which later rounds find outdated (RW-22).
  for (let n = random.pick([0, 12]); n > 0; n--)
    expect(table.by("byRank").count({ from: [0] })).toBe(model.size);
  const [from, limit, reverse] = [random.below(50), 1 + random.below(30), random.chance()];
  const range = { from: [from], to: [from + 1 + random.below(20)] } as const;
  const sorted = [...model.values()]
    .filter(({ rank }) => rank >= from && rank < range.to[0])
    .sort((a, b) => (a.rank - b.rank || a.id - b.id) * (reverse ? -1 : 1));
  expect(table.by("byRank").page({ ...range, limit, reverse }).rows).toEqual(sorted.slice(0, limit));
  expect([table.by("byRank").count(range), table.count()]).toEqual([sorted.length, model.size]);
  const batches = random.chance() ? [tx.read("items")!] : tx.readTable("items")!.batches;
  expect(JSON.stringify(batches.flatMap((batch) => Item.rows(batch)))).toBe(
    JSON.stringify([...model.values()]),
  );
}

/** Writes a row, which must conflict exactly if another transaction has written it, and leaves no change. */
async function checkConflict({ tx, written }: Reader, id: number, isAbsent: boolean): Promise<void> {
  if (written === undefined || (!written.has(id) && !isAbsent)) return tx.rollback();
  items(tx).delete(id);
  const outcome = await tx.commit().then(
    () => "committed",
    ({ code }) => code,
  );
  expect(outcome).toBe(written.has(id) ? "KHONSU_WRITE_CONFLICT" : "committed");
}

async function checkHistory(seed: number, size: number): Promise<void> {
  const random = new Random(seed);
  const itemOf = (id: number): Item => ({
    id,
    rank: random.below(50),
    note: random.chance(4) ? null : "é".repeat(random.chance(200) ? 1500 : random.below(9)),
  });
  const model = new Map(Array.from({ length: size }, (_, id) => [id, itemOf(id)]));
  const db = await storeOf([...model.values()]);
  const hasWriters = random.chance();
  const readers: Reader[] = [];
  const idle = random.chance() ? db.begin({ isolation: "read-committed", readOnly: true }) : undefined;
  const randomId = () => (random.chance() ? random.below(12) : random.below(size + 20));
  const write = (tx: Transaction, id: number, kind: number) => {
    const [old, row] = [model.get(id), itemOf(id)];
    for (const { written } of readers) written?.add(id);
    if (kind === 0) {
      items(tx).delete(id);
      model.delete(id);
    } else if (old === undefined) {
      items(tx).insert(row);
      model.set(id, row);
    } else {
      const changes = kind === 1 ? { rank: row.rank } : { note: row.note };
      items(tx).update(id, changes);
      model.set(id, { ...old, ...changes });
    }
  };
  for (let round = 0; round < 16; round++) {
    const readOnly = !hasWriters || random.chance();
    const tx = db.begin({ isolation: "repeatable-read", onConflict: "fail", readOnly });
    readers.push({ tx, model: new Map(model), written: readOnly ? undefined : new Set() });
    for (let commits = random.below(300); commits > 0; commits--) {
      const ids = new Set(Array.from({ length: 1 + random.below(6) }, randomId));
      await db.transact((tx) => {
        for (const id of ids) write(tx, id, random.below(4));
      });
    }
    if (random.chance(6)) {
      // A run of deletions compacts or drops a chunk.
      const first = random.below(size);
      await db.transact((tx) => {
        for (let id = first; id < first + size / 2; id++) write(tx, id, 0);
      });
    }
    checkSnapshot(random.pick(readers), Array.from({ length: 30 }, randomId), random);
    if (readers.length < 4) continue;
    const [ended, id] = [readers.splice(random.below(readers.length), 1)[0]!, randomId()];
    const isAbsent = !model.has(id);
    if (isAbsent && ended.written?.has(id) === false) for (const { written } of readers) written?.add(id);
    await checkConflict(ended, id, isAbsent);
  }
  for (const { tx } of readers) tx.rollback();
  idle?.rollback();
  expect(db.stats().trackedRows).toBe(0);
}

test.each([
  { size: 40, numRuns: howMany(3, 40) },
  { size: 9000, numRuns: howMany(1, 8) },
])(
  "snapshots of $size rows keep their rows and conflicts through many commits",
  async ({ size, numRuns }) => {
    await fc.assert(
      fc.property(fc.noShrink(fc.noBias(fc.integer())), (seed) => checkHistory(seed, size)),
      { numRuns },
    );
  },
);

test("an old snapshot counts all its rows without a pass over the undo log", async () => {
  const db = await storeOf([1, 2].map((id) => ({ id, rank: 0, note: null })));
  using reader = db.begin({ readOnly: true });
  await db.transact((tx) => items(tx).delete(1));
  using scan = vi.spyOn(UndoLog.prototype, "scan");
  expect([items(reader).count(), reader.describeTable("items")?.rowCount]).toEqual([2, 2]);
  expect(scan).not.toHaveBeenCalled();
});

test("an old snapshot does not count a newer row whose row type left the indexed column null", async () => {
  const Noted = rowType(
    { id: new Int32(), note: optional(new Utf8()) },
    { key: "id", indexes: { byNote: { on: ["note"] } } },
  );
  const Bare = rowType({ id: new Int32() }, { key: "id" });
  const db = await Khonsu.open();
  await db.transact((tx) => tx.table("items", Noted).insert({ id: 1, note: null }));
  using reader = db.begin({ readOnly: true });
  await db.transact((tx) => tx.table("items", Bare).insert({ id: 2 }));
  expect(
    reader
      .table("items", Noted)
      .by("byNote")
      .count({ prefix: [null] }),
  ).toBe(1);
});

test("an idle writer keeps fewer records if the rows are large", async () => {
  const db = await storeOf([]);
  using _idle = db.begin();
  const note = "x".repeat(2 ** 20);
  for (let id = 0; id < 100; id++) {
    await db.transact((tx) => items(tx).insert({ id, rank: 0, note }));
    await db.transact((tx) => items(tx).delete(id));
  }
  expect(db.stats().trackedRows).toBeLessThan(80);
});

test("an idle writer keeps fewer records if the rows are wide, however few cells change", async () => {
  const columns = Object.fromEntries(
    Array.from({ length: 2000 }, (_, i) => [`c${i}`, optional(new Int32())]),
  );
  const Wide = rowType(
    { ...columns, id: new Int32(), rank: new Int32() },
    { key: "id", indexes: { byRank: { on: ["rank"] } } },
  );
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.table("wide", Wide).insert({ id: 0, rank: 0 }));
  using _idle = db.begin();
  using prune = vi.spyOn(UndoLog.prototype, "prune");
  for (let rank = 1; rank < 5000; rank++)
    await db.transact((tx) => tx.table("wide", Wide).update(0, { rank }));
  expect(db.stats().trackedRows).toBeLessThan(2500);
  // RW-18: each pruning weighs the whole log, so the next one waits until that weight has doubled.
  expect(prune.mock.calls.length).toBeLessThan(20);
});

test("an idle writer keeps fewer records if only their old cells are large", async () => {
  const db = await storeOf([{ id: 0, rank: 0, note: "x".repeat(2 ** 18) }]);
  await db.transact((tx) => tx.defineTable("items", { key: "id", indexes: { byNote: { on: ["note"] } } }));
  using _idle = db.begin();
  for (let rank = 1; rank < 400; rank++) await db.transact((tx) => items(tx).update(0, { rank }));
  expect(db.stats().trackedRows).toBeLessThan(200);
});

test.each<[string, (table: ReturnType<typeof items>) => unknown]>([
  ["get", (table) => table.get(0)],
  ["page", (table) => table.by("byRank").page({ limit: 5 })],
  ["count", (table) => table.by("byRank").count({ prefix: [0] })],
])("RW-22: each %s of an old snapshot does not pass the same records again", async (_, read) => {
  const db = await storeOf(Array.from({ length: 300 }, (_, id) => ({ id, rank: 0, note: null })));
  using reader = db.begin();
  const expected = read(items(reader));
  const change = (n: number) =>
    db.transact((tx) => {
      items(tx).update(0, { rank: n % 2 });
      items(tx).update(n % 300, { note: `${n}` });
    });
  for (let n = 0; n < 600; n++) await change(n);
  for (let n = 0; n < 40; n++) expect(read(items(reader))).toEqual(expected);
  await change(600);
  using visit = vi.spyOn(UndoRecord.prototype, "isFirstAfter");
  expect(read(items(reader))).toEqual(expected);
  expect(visit.mock.calls.length).toBeLessThan(80);
});

test("RW-22: ended snapshots lose their caches, and keep no open one from having its own", async () => {
  const db = await storeOf(Array.from({ length: 200 }, (_, id) => ({ id, rank: 0, note: null })));
  const readers: Transaction[] = [];
  for (let id = 0; id < 200; id++) {
    if (id < 20) readers.push(db.begin({ readOnly: true }));
    await db.transact((tx) => items(tx).update(id, { rank: 1 }));
  }
  using lookUp = vi.spyOn(UndoLog.prototype, "changedEntries");
  const count = (tx: Transaction) =>
    items(tx)
      .by("byRank")
      .count({ prefix: [1] });
  for (const reader of readers.splice(2)) {
    for (let n = 0; n < 20; n++) count(reader);
    reader.rollback();
  }
  const [log, ended] = [lookUp.mock.contexts[0] as UndoLog, lookUp.mock.lastCall!];
  expect(log.changedEntries(...ended)).toBeDefined();
  for (let n = 0; n < 20; n++) expect(readers.map(count)).toEqual([0, 1]);
  expect(lookUp.mock.results.slice(-2).map(({ value }) => value)).not.toContain(undefined);
  expect(log.changedEntries(...ended)).toBeUndefined();
});
