/** A table whose rows come and go keeps its cells, indexes and history while its memory is reused. */
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { Binary, Dictionary, Field, Float64, Int32, List, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { type CommitTimestamp, Khonsu, optional, rowType } from "../src/index.ts";

const Job = rowType(
  {
    id: new Int32(),
    code: optional(new Utf8()),
    ticket: new Int32(),
    lane: new Int32(),
    weight: optional(new Float64()),
    note: optional(new Utf8()),
    kind: new Dictionary(new Utf8(), new Int32()),
    bytes: new Binary(),
    steps: new List(new Field("item", new Int32())),
  },
  {
    key: "id",
    indexes: {
      byCode: { on: ["code"], unique: true },
      byLaneAndCode: { on: ["lane", "code"], unique: true },
      byTicket: { on: ["ticket"], unique: true },
      byWeight: { on: ["weight"] },
    },
  },
);

function cellsOf(random: Random, serial: number) {
  const padded = (text: string) => text + "é".repeat(random.chance(30) ? 1100 : random.below(20));
  return {
    code: random.chance(10) ? null : padded(`c${serial}`),
    ticket: serial,
    lane: random.below(4),
    weight: random.chance(10) ? null : random.below(50) / 4,
    note: random.chance(5) ? null : padded(""),
    kind: `kind ${random.below(5)}`,
    bytes: Uint8Array.from({ length: random.below(6) }, () => random.below(256)),
    steps: Array.from({ length: random.below(3) }, () => random.below(9)),
  };
}

type Row = ReturnType<typeof cellsOf> & { id: number };

/** It reads by key and by index, because a whole read would give the columns another form. */
async function expectRows(db: Khonsu, model: ReadonlyMap<number, Row>, formerRows: readonly Row[]) {
  await db.transact((tx) => {
    const jobs = tx.table("jobs", Job);
    const rows = [...model.values()];
    expect(rows.map(({ id }) => jobs.get(id))).toEqual(rows);
    for (const { id, lane, code } of rows) {
      if (code === null) continue;
      expect(jobs.by("byCode").get(code)?.id).toBe(id);
      expect(jobs.by("byLaneAndCode").get([lane, code])?.id).toBe(id);
    }
    for (const { id, code, ticket } of formerRows) {
      const row = model.get(id);
      expect(jobs.by("byTicket").get(ticket)).toEqual(row?.ticket === ticket ? row : undefined);
      if (code !== null) expect(jobs.by("byCode").get(code)).toEqual(row?.code === code ? row : undefined);
    }
    const byWeight = rows.toSorted((a, b) => (a.weight ?? 99) - (b.weight ?? 99) || a.id - b.id);
    expect(jobs.by("byWeight").page({ limit: rows.length + 1 }).rows).toEqual(byWeight);
  });
}

test.each([1, 2])("rows, indexes and past commits match a model, with the seed %i", async (seed) => {
  const random = new Random(seed);
  await using db = await Khonsu.open({ watchHistoryCommits: 100 });
  await db.transact((tx) => tx.defineTable("jobs", Job));
  const model = new Map<number, Row>();
  const formerRows: Row[] = [];
  const states = new Map<number, Row[]>();
  for (let serial = 0; serial < 3000; serial++) {
    const ids = [...model.keys()];
    const old = model.get(ids[random.below(ids.length || 1)]!);
    const cells = cellsOf(random, serial);
    await db.transact((tx) => {
      const jobs = tx.table("jobs", Job);
      if (old === undefined || random.chance(serial % 1000 < 500 ? 2 : 6)) {
        jobs.insert({ id: serial, ...cells });
        model.set(serial, { id: serial, ...cells });
      } else if (random.chance(2)) {
        jobs.delete(old.id);
        model.delete(old.id);
      } else {
        const changes = Object.fromEntries(Object.entries(cells).filter(() => random.chance(3)));
        jobs.update(old.id, changes);
        model.set(old.id, { ...old, ...changes });
      }
    });
    if (old !== undefined) formerRows.push(old);
    if (serial % (model.size < 60 ? 10 : 100) === 9) await expectRows(db, model, formerRows.splice(0));
    if (serial >= 2900) states.set(db.stats().lastCommit, [...model.values()]);
  }
  const watch = db.watch({ key: "jobs", fromTimestamp: (db.stats().lastCommit - 100) as CommitTimestamp });
  for (const [timestamp, rows] of states) {
    const event = (await watch.next()).value!;
    expect([event.timestamp, ...Job.each([event.changes[0]!.batch!])]).toEqual([timestamp, ...rows]);
  }
});

function bufferBytes(): number {
  collectGarbage();
  return process.memoryUsage().arrayBuffers;
}

// A chunk of 40 rows is too small to drop its deleted slots.
test.each([4000, 40])("of %i rows, those deleted after a whole read are freed", async (count) => {
  const Message = rowType({ id: new Int32(), body: new Utf8() }, { key: "id" });
  const rowOf = (id: number) => ({ id, body: String(id).padEnd(8e6 / count) });
  await using db = await Khonsu.open({ watchHistoryCommits: 0 });
  await db.transact((tx) => tx.defineTable("messages", Message));
  const insert = (from: number, to: number) =>
    db.transact((tx) => {
      for (let id = from; id < to; id++) tx.table("messages", Message).insert(rowOf(id));
    });
  const remove = (from: number, to: number) =>
    db.transact((tx) => tx.table("messages", Message).deleteRange({ from: [from], to: [to] }));
  const before = bufferBytes();
  await insert(0, count);
  await db.transact((tx) => tx.read("messages"));
  await remove(1, 0.7 * count);
  await insert(count, count + 1);
  await remove(1, count);
  // The rows had 8 MB. The garbage collector frees buffers in the background.
  await vi.waitFor(() => expect(bufferBytes() - before).toBeLessThan(1e6), 3000);
  expect(await db.transact((tx) => [...tx.table("messages", Message).rows()])).toEqual([0, count].map(rowOf));
});

test.each(["before", "after"])(
  "updates of wide rows keep no old cells, if declared %s the load",
  async (when) => {
    const Page = rowType({ id: new Int32(), body: new Utf8() }, { key: "id" });
    const rowOf = (id: number, round: number) => ({ id, body: `${round} ${id}`.padEnd(8000) });
    const ids = Array.from({ length: 250 }, (_, id) => id);
    await using db = await Khonsu.open({ watchHistoryCommits: 0 });
    const before = bufferBytes();
    if (when === "before") await db.transact((tx) => tx.defineTable("pages", Page));
    await db.transact((tx) => tx.append("pages", Page.toBatch(ids.map((id) => rowOf(id, 0)))));
    await db.transact((tx) => tx.defineTable("pages", Page));
    for (const round of [1, 2, 3, 4])
      for (const id of ids) await db.transact((tx) => tx.table("pages", Page).update(id, rowOf(id, round)));
    // The rows have 2 MB, and the updates have written 8 MB.
    await vi.waitFor(() => expect(bufferBytes() - before).toBeLessThan(6e6), 3000);
    expect(await db.transact((tx) => tx.table("pages", Page).get(7))).toEqual(rowOf(7, 4));
  },
);
