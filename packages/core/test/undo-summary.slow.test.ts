/** An old transaction is certified against a summary of the changes that no snapshot reads (RW-19). */
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { UndoLog } from "../src/engine/undo/undo-log.ts";
import { UndoSummary } from "../src/engine/undo/undo-summary.ts";
import { Khonsu, rowType, type Transaction, type TransactionOptions } from "../src/index.ts";

const Job = rowType(
  { id: new Int32(), rank: new Int32() },
  { key: "id", indexes: { byRank: { on: ["rank"], unique: true } } },
);
const Sorted = rowType(
  { id: new Int32(), rank: new Int32() },
  { key: "id", indexes: { sorted: { on: ["rank", "id"] } } },
);
const jobs = (tx: Transaction) => tx.table("jobs", Job);
const put = (tx: Transaction, id: number, rank = id) => jobs(tx).upsert({ id, rank });
const holderOf = (tx: Transaction, rank: number) => jobs(tx).by("byRank").get(rank)?.id;
const outcomeOf = (tx: Transaction) =>
  tx.commit().then(
    () => "committed",
    ({ code }) => code,
  );

async function open(): Promise<Khonsu> {
  const db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => {
    tx.defineTable("jobs", Job);
    for (const id of [0, 1]) put(tx, id);
  });
  return db;
}

/** Inserts, moves and deletes 500 rows in each round. Their ids start at 1,000. */
async function turnOver(db: Khonsu, rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    const ids = Array.from({ length: 500 }, (_, i) => 1000 + 500 * round + i);
    await db.transact((tx) => ids.map((id) => put(tx, id)));
    await db.transact((tx) => ids.map((id) => put(tx, id, -id)));
    await db.transact((tx) => ids.map((id) => jobs(tx).delete(id)));
  }
}

test.each(["serializable", "repeatable-read", "read-committed"] as const)(
  "an idle writer under %s keeps a bounded log, and conflicts only on keys that were written",
  async (isolation) => {
    const db = await open();
    const [apart, colliding] = [db.begin({ isolation }), db.begin({ isolation })];
    for (let id = 2; id < 1000; id++) jobs(apart).insert({ id, rank: id });
    jobs(colliding).insert({ id: 1700, rank: -1 });
    await turnOver(db, 70);
    expect(db.stats().trackedRows).toBeLessThan(70_000);
    expect(await outcomeOf(apart)).toBe("committed");
    expect(await outcomeOf(colliding)).toBe("KHONSU_WRITE_CONFLICT");
  },
);

test("a slow transaction that the summary has aborted commits in its next attempt", async () => {
  const db = await open();
  let attempts = 0;
  await db.transact(async (tx) => {
    expect(++attempts).toBeLessThan(3);
    jobs(tx).get(0);
    await db.transact((other) => put(other, 0));
    await turnOver(db, 50);
    put(tx, 2);
  });
  expect(attempts).toBe(2);
});

/** Each commit summarizes all that it may, so that a few rows reach the rules. */
function summarizeAtOnce(): Disposable {
  return vi.spyOn(UndoLog.prototype, "committed").mockImplementation(function (this: UndoLog, tracker) {
    tracker.expireLater(this);
    this.prune(tracker.openSnapshots(), 1);
  });
}

/** The first and the last record after a snapshot always stay. */
const pad = (db: Khonsu) => db.transact((tx) => put(tx, 99));

async function remove(db: Khonsu, id: number): Promise<void> {
  await db.transact((tx) => jobs(tx).delete(id));
  await pad(db);
}

const READS = {
  key: (tx: Transaction) => jobs(tx).get(5),
  range: (tx: Transaction) => holderOf(tx, 5),
};

test.each(["key", "range"] as const)("a pivot is found by its read of a summarized %s", async (kind) => {
  using _ = summarizeAtOnce();
  const db = await open();
  const tx = db.begin();
  READS[kind](tx);
  jobs(tx).get(0);
  jobs(tx).delete(1);
  await pad(db);
  // Whenever row 1 may be deleted, either row 5 exists or row 0 does not.
  await db.transact((other) => [jobs(other).get(1), put(other, 5)]);
  await db.transact((other) => [jobs(other).get(5), jobs(other).delete(0)]);
  await remove(db, 5);
  expect(await outcomeOf(tx)).toBe("KHONSU_SERIALIZATION_FAILURE");
});

test("a writer finds a summarized pivot, and a reader one that stays exact", async () => {
  using _ = summarizeAtOnce();
  const db = await open();
  const [pivot, writer] = [db.begin(), db.begin()];
  jobs(pivot).get(0);
  await db.transact((tx) => [jobs(tx).get(1), jobs(tx).delete(0)]);
  const reader = db.begin();
  await pad(db);
  put(pivot, 5);
  await pivot.commit();
  await remove(db, 5);
  expect([jobs(reader).get(0), jobs(reader).get(5)]).toEqual([undefined, undefined]);
  expect(await outcomeOf(reader)).toBe("KHONSU_SERIALIZATION_FAILURE");
  await pad(db);
  for (const id of [5, 99]) jobs(writer).get(id);
  jobs(writer).delete(7);
  writer.write("other", Job.toBatch([]));
  expect(await outcomeOf(writer)).toBe("KHONSU_SERIALIZATION_FAILURE");
});

test("ignore drops no row for a suspected write, and existing rows are not suspected", async () => {
  using _ = summarizeAtOnce();
  using _full = vi.spyOn(UndoSummary.prototype, "mayHaveDeleted").mockReturnValue(true);
  const db = await open();
  const [ignoring, updating] = [db.begin({ onConflict: "ignore" }), db.begin()];
  put(ignoring, 6);
  put(updating, 0, 7);
  await db.transact((tx) => put(tx, 5));
  await remove(db, 5);
  expect([await outcomeOf(ignoring), await outcomeOf(updating)]).toEqual([
    "KHONSU_WRITE_CONFLICT",
    "committed",
  ]);
});

test.each(["key", "range"] as const)("under read committed, retry notices a summarized %s", async (kind) => {
  using _ = summarizeAtOnce();
  const db = await open();
  let attempts = 0;
  const body = async (tx: Transaction) => {
    if (++attempts > 1) return;
    await pad(db);
    await db.transact((other) => put(other, 5));
    expect(READS[kind](tx)).toBeDefined();
    await remove(db, 5);
    tx.retry();
  };
  db.transact(body, { isolation: "read-committed" });
  await expect.poll(() => attempts, { timeout: 5000 }).toBe(2);
});

test("under read committed, a count notices the summarized deletion of a row below its own", async () => {
  using _ = summarizeAtOnce();
  const db = await open();
  using tx = db.begin({ isolation: "read-committed" });
  const count = () => jobs(tx).count({ from: [100] });
  await pad(db);
  await db.transact((other) => put(other, 100));
  for (let id = 100; id < 300; id++) put(tx, id);
  expect(count()).toBe(200);
  await remove(db, 100);
  expect(count()).toBe(200);
});

test("an index lacks a row whose deletion was summarized during its build", async () => {
  using _ = summarizeAtOnce();
  const db = await open();
  const rows = Array.from({ length: 20_000 }, (_, i) => ({ id: 100 + i, rank: 100 + i }));
  await db.transact((tx) => tx.append("jobs", Job.toBatch(rows)));
  const tx = db.begin();
  tx.defineTable("jobs", Sorted);
  await pad(db);
  await db.transact((other) => put(other, 5));
  await Promise.all([tx.commit(), db.transact((other) => jobs(other).delete(5)), pad(db)]);
  expect(
    await db.transact((tx) =>
      tx
        .table("jobs", Sorted)
        .by("sorted")
        .count({ to: [50] }),
    ),
  ).toBe(2);
});

test("ignore drops no row for a suspected write to a table that was redefined since", async () => {
  using _ = summarizeAtOnce();
  const db = await open();
  const tx = db.begin({ isolation: "read-committed", onConflict: "ignore" });
  for (const id of [5, 6]) {
    jobs(tx).get(5);
    await db.transact((other) => put(other, id));
    await remove(db, id);
  }
  await db.transact((other) => other.defineTable("jobs", Sorted));
  jobs(tx).get(0);
  put(tx, 5);
  expect(await outcomeOf(tx)).toBe("KHONSU_WRITE_CONFLICT");
});

test("an idle reader under read committed keeps no rows that have come and gone", async () => {
  const db = await open();
  using _idle = db.begin({ isolation: "read-committed", readOnly: true });
  await turnOver(db, 10);
  expect(db.stats().trackedRows).toBeLessThan(3000);
});

/** The rank of each id. */
type Model = Map<number, number>;
type Operation<T> = (target: T, id: number, rank: number) => unknown;

const OPERATIONS: Record<string, [Operation<Transaction>, Operation<Model>]> = {
  get: [(tx, id) => jobs(tx).get(id)?.rank, (model, id) => model.get(id)],
  holder: [
    (tx, _, rank) => holderOf(tx, rank),
    (model, _, rank) => [...model].find((row) => row[1] === rank)?.[0],
  ],
  count: [(tx) => jobs(tx).count(), (model) => model.size],
  put: [(tx, id, rank) => void put(tx, id, rank), (model, id, rank) => void model.set(id, rank)],
  delete: [(tx, id) => void jobs(tx).delete(id), (model, id) => void model.delete(id)],
};

interface Client {
  readonly steps: { kind: string; id: number; rank: number; result: unknown }[];
  readonly begunAt: number;
  endedAt?: number;
  outcome?: string;
}

/** Three slow transactions beside many quick ones, in the order of their commits. The last reads all rows. */
async function runSchedule(seed: number, options: TransactionOptions): Promise<Client[]> {
  const random = new Random(seed);
  await using db = await open();
  const ended: Client[] = [];
  let time = 0;
  const begin = () => {
    const [tx, client] = [db.begin(options), { steps: [], begunAt: ++time } as Client];
    const take = (kind: string, id = random.below(5), rank = random.below(7)) =>
      client.steps.push({ kind, id, rank, result: OPERATIONS[kind]![0](tx, id, rank) });
    const end = async () => ended.push({ ...client, endedAt: ++time, outcome: await outcomeOf(tx) });
    return { take, end };
  };
  const read = () => random.pick(["get", "get", "holder", "holder", "count"]);
  const write = () => random.pick(["put", "delete"]);
  const slow = [begin()];
  for (let begun = 1; slow.length > 0;) {
    if (begun < 3 && random.chance(4) && begun++) slow.push(begin());
    if (random.chance(3)) random.pick(slow).take(read());
    const client = random.chance(5) ? slow.splice(random.below(slow.length), 1)[0]! : begin();
    client.take(read());
    if (!random.chance(6)) client.take(write());
    await client.end();
  }
  const last = begin();
  for (let id = 0; id < 5; id++) last.take("get", id);
  await last.end();
  return ended;
}

function hasSerialOrder(left: readonly Client[], before: Model): boolean {
  const mayBeNext = (next: Client) => {
    const model = new Map(before);
    return (
      next.begunAt < left[0]!.endedAt! &&
      next.steps.every(({ kind, id, rank, result }) => OPERATIONS[kind]![1](model, id, rank) === result) &&
      new Set(model.values()).size === model.size &&
      hasSerialOrder(left.toSpliced(left.indexOf(next), 1), model)
    );
  };
  return left.length === 0 || left.some(mayBeNext);
}

test("serializable transactions have a serial order, however soon changes are summarized", async () => {
  for (let seed = 1; seed <= howMany(500, 30_000); seed++) {
    using _ = summarizeAtOnce();
    const clients = await runSchedule(seed, { onConflict: seed % 2 === 0 ? "fail" : "replace" });
    const committed = clients.filter(({ outcome }) => outcome === "committed");
    if (!hasSerialOrder(committed, new Map([0, 1].entries())))
      expect.fail(JSON.stringify({ seed, committed }));
  }
});

test.each(["repeatable-read", "read-committed"] as const)(
  "under %s, the summary changes no read and misses no conflict",
  async (isolation) => {
    for (let seed = 1; seed <= howMany(150, 5000); seed++) {
      const exact = await runSchedule(seed, { isolation });
      using _ = summarizeAtOnce();
      for (const [i, { steps, outcome }] of (await runSchedule(seed, { isolation })).entries()) {
        expect(steps).toEqual(exact[i]!.steps);
        if (outcome === "committed") expect(exact[i]!.outcome, `seed ${seed}`).toBe(outcome);
        else if (exact[i]!.outcome === "committed") break;
      }
    }
  },
);
