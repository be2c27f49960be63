/** RW-16: a watch that starts in the past sees each commit as it was, however the table has kept it. */
import { Float64, Int32, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { HistorySegment } from "../src/engine/undo/table-history.ts";
import { type CommitTimestamp, Khonsu, optional, rowType } from "../src/index.ts";

const Note = rowType(
  { id: new Utf8(), text: optional(new Utf8()), rank: new Int32(), score: new Float64() },
  { key: "id", indexes: { byRank: { on: ["rank"] } } },
);
const KEYS = 12;

/** Of every length around those that are kept as words, with bytes above 127. */
function textOf(random: Random) {
  const letters = Array.from({ length: random.below(36) }, () => "ab\u0000ÿ"[random.below(4)]);
  return random.chance(10) ? null : letters.join("");
}

/** Commits a few random changes, and returns what a watch must report. */
async function commitChanges(db: Khonsu, model: Map<string, object>, random: Random) {
  const ids = [...new Set(Array.from({ length: 1 + random.below(3) }, () => `n${random.below(KEYS)}`))];
  const put: object[] = [];
  const deletedKeys: string[] = [];
  using tx = db.begin();
  const notes = tx.table("notes", Note);
  for (const id of ids) {
    const old = model.get(id);
    if (old !== undefined && random.chance(15)) {
      notes.delete(id);
      model.delete(id);
      deletedKeys.push(id);
      continue;
    }
    const choices = [{ text: textOf(random) }, { rank: random.below(3), score: random.below(9) / 4 }, {}];
    const changes = { ...choices[random.below(3)], ...choices[random.below(3)] };
    const row = { id, text: null, rank: 0, score: 0, ...old, ...changes };
    if (old === undefined) notes.insert(row);
    else notes.update(id, changes);
    model.set(id, row);
    put.push(row);
  }
  return { timestamp: await tx.commit(), rows: [...model.values()], put, deletedKeys };
}

const byId = (rows: Iterable<object>) =>
  new Map(Array.from(rows, (row) => [(row as { id: string }).id, row]));

test.each([1, 5, 40, 1024])("a watch replays the last %i commits", async (watchHistoryCommits) => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = new Random(seed);
    await using db = await Khonsu.open({ watchHistoryCommits });
    await db.transact((tx) => tx.defineTable("notes", Note));
    const model = new Map();
    const commits = [];
    for (let step = 0; step < 200; step++) {
      commits.push(await commitChanges(db, model, random));
      // Commits of another key push those of the table out of the history.
      for (let left = random.chance(5) ? 50 : 0; left > 0; left--)
        await db.transact((tx) => tx.write("other", Note.toBatch([])));
    }
    commits.push(await commitChanges(db, model, random));
    const fromTimestamp = Math.max(1, db.stats().lastCommit - watchHistoryCommits) as CommitTimestamp;
    const watch = db.watch({ key: "notes", fromTimestamp });
    for (let step = 0; step < 5; step++) commits.push(await commitChanges(db, model, random));
    const watched = commits.filter(({ timestamp }) => timestamp > fromTimestamp);
    const events = [];
    for (const _ of watched) events.push((await watch.next()).value!);
    await watch.return?.();
    // The events are first read when the store has long forgotten their commits.
    for (let step = 0; step < 150; step++) await commitChanges(db, model, random);
    for (const [i, { timestamp, rows, put, deletedKeys }] of watched.entries()) {
      const event = events[i]!;
      const change = event.changes[0]!;
      expect(event.timestamp).toBe(timestamp);
      expect([...Note.each([change.batch!])]).toEqual(rows);
      expect(byId(Note.each([change.rows!.put]))).toEqual(byId(put));
      expect(change.rows!.deletedKeys).toEqual(deletedKeys);
    }
  }
});

test("a table keeps no large old cells once its views are gone", async () => {
  const Blob = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });
  await using db = await Khonsu.open({ watchHistoryCommits: 1 });
  await db.transact((tx) => tx.defineTable("blobs", Blob));
  await db.transact((tx) => tx.table("blobs", Blob).insert({ id: 1, text: "x".repeat(100_000) }));
  const watch = db.watch({ key: "blobs" });
  const added = vi.spyOn(HistorySegment.prototype, "addDeleted");
  await db.transact((tx) => tx.table("blobs", Blob).delete(1));
  const segment = added.mock.contexts[0] as HistorySegment;
  added.mockRestore();
  // The table holds only the last segment of its chain.
  expect(segment.next?.commits).toBe(0);
  await db.transact((tx) => tx.table("blobs", Blob).insert({ id: 1, text: "" }));
  const { rows, batch } = (await watch.next()).value!.changes[0]!;
  expect([rows!.deletedKeys, batch!.numRows]).toEqual([[1], 0]);
});

test("a watch replays commits to one table between which a commit has changed nothing", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("notes", Note));
  const fromTimestamp = db.stats().lastCommit;
  const timestamps = [];
  // While another transaction is open, the deletion of an absent row takes a timestamp.
  using _other = db.begin();
  for (let rank = 0; rank < 6; rank++) {
    await db.transact((tx) => tx.table("notes", Note).upsert({ id: "a", text: null, rank, score: 0 }));
    timestamps.push(db.stats().lastCommit);
    if (rank % 2 === 1) await db.transact((tx) => tx.table("notes", Note).delete("absent"));
  }
  expect(timestamps.at(-1)! - timestamps[0]!).toBe(7);
  const watch = db.watch({ key: "notes", fromTimestamp });
  for (const [rank, timestamp] of timestamps.entries()) {
    const event = (await watch.next()).value!;
    expect([event.timestamp, ...Note.each([event.changes[0]!.batch!])]).toMatchObject([timestamp, { rank }]);
  }
});

test.each(["oldest", "newest"])("a backlog read from its %s event is decoded about once", async (first) => {
  const Pair = rowType({ id: new Int32(), a: new Int32(), b: new Int32() }, { key: "id" });
  const model = Array.from({ length: 30_000 }, (_, id) => ({ id, a: 0, b: 0 }));
  await using db = await Khonsu.open();
  await db.transact((tx) => {
    tx.defineTable("pairs", Pair);
    tx.append("pairs", Pair.toBatch(model));
  });
  const watch = db.watch({ key: "pairs" });
  const random = new Random(1);
  const commits = [];
  for (let step = 1; step <= 300; step++) {
    const start = random.below(2_000);
    const put = model.slice(start, start + (step % 3 === 0 ? 1 : 80));
    const changes = random.chance(50) ? { a: step } : { b: step };
    await db.transact((tx) => {
      for (const { id } of put) tx.table("pairs", Pair).update(id, changes);
    });
    for (const row of put) Object.assign(row, changes);
    const rows = step % 50 === 1 ? structuredClone(model.slice(0, 2_100)) : undefined;
    commits.push({ change: (await watch.next()).value!.changes[0]!, put: structuredClone(put), rows });
  }
  await db.transact((tx) => tx.table("pairs", Pair).deleteRange({ to: [1_000] }));
  const decoding = vi.spyOn(HistorySegment.prototype, "oldRowsOf");
  for (const { change, put, rows } of first === "oldest" ? commits : commits.toReversed()) {
    expect([...Pair.each([change.rows!.put])]).toEqual(put);
    if (rows !== undefined) expect([...Pair.each([change.batch!.slice(0, rows.length)])]).toEqual(rows);
  }
  const decoded = decoding.mock.results.reduce((sum, { value }) => sum + value.length, 0);
  decoding.mockRestore();
  // Each row is read as a put row, as a possibly deleted one, and for a summary.
  expect(decoded).toBeLessThan(3 * (1_000 + commits.reduce((sum, { put }) => sum + put.length, 0)));
});
