/**
 * Random schedules on a table with a unique index (TB-6). The commit checks that index against the newest
 * rows, so a write can depend on a commit that its transaction has not seen. The transactions that commit
 * must do so, with the same results, when they run one after another in some order. Writes that `ignore`
 * has dropped are left out then, so no read may depend on them (IS-5).
 */
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { isKhonsuError, Khonsu, rowType, type Transaction } from "../src/index.ts";
import { randomSchedule } from "./schedules/random-schedule.ts";

const Seat = rowType(
  { id: new Int32(), hall: new Int32(), seat: new Int32(), writer: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["hall", "seat"], unique: true } } },
);
type Row = { id: number; hall: number; seat: number; writer: number };
const seats = (tx: Transaction) => tx.table("seats", Seat);
const ignoring = (tx: Transaction) => tx.table("seats", Seat, { onConflict: "ignore" });

const OPERATIONS = {
  get: (tx, { id }) => seats(tx).get(id),
  holder: (tx, { hall, seat }) => seats(tx).by("bySeat").get([hall, seat]),
  count: (tx, { hall, seat }) =>
    seats(tx)
      .by("bySeat")
      .count({ from: [hall, seat] }),
  page: (tx, { id }) => seats(tx).page({ from: [id], limit: 1 }).rows,
  upsertOrIgnore: (tx, row) => ignoring(tx).upsert(row),
  deleteOrIgnore: (tx, { id }) => ignoring(tx).delete(id),
  upsert: (tx, row) => seats(tx).upsert(row),
  upsertBatch: (tx, row) => tx.upsert("seats", Seat.toBatch([row])),
  insert: (tx, row) => seats(tx).insert(row),
  update: (tx, { id, seat, writer }) => seats(tx).update(id, { seat, writer }),
  delete: (tx, { id }) => seats(tx).delete(id),
  savepoint: (tx) => tx.savepoint("s"),
  rollback: (tx) => tx.rollbackTo("s"),
} satisfies Record<string, (tx: Transaction, row: Row) => unknown>;
type Kind = keyof typeof OPERATIONS;

const KINDS = ["get", "upsert", "delete", ...Object.keys(OPERATIONS)].filter(
  (kind) => kind !== "savepoint" && kind !== "rollback",
) as Kind[];

const READS: readonly string[] = ["get", "holder", "count", "page"];

interface Step {
  readonly kind: Kind;
  readonly row: Row;
  readonly result: string;
  /** Whether it is one of the steps from a savepoint to its rollback. */
  readonly isUndone: boolean;
}

/** For each committed transaction, the lists of steps that may have taken effect. */
type Committed = Step[][][];

/** It is not known which of the rows were dropped. */
function withRowsDropped(steps: Step[]): Step[][] {
  const isKept = (rows: number) => (step: Step) =>
    step.isUndone || READS.includes(step.kind) || (rows >> step.row.id) % 2 > 0;
  const all = Array.from({ length: 16 }, (_, rows) => steps.filter(isKept(rows)));
  return [...new Map(all.map((kept) => [JSON.stringify(kept), kept])).values()];
}

function take(tx: Transaction, { kind, row }: Pick<Step, "kind" | "row">): string {
  try {
    return String(JSON.stringify(OPERATIONS[kind](tx, row)));
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) return "refused";
    throw error;
  }
}

async function open(): Promise<Khonsu> {
  const db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => {
    tx.defineTable("seats", Seat);
    for (const id of [0, 1]) seats(tx).insert({ id, hall: 0, seat: id, writer: -1 });
  });
  return db;
}

function commits(tx: Transaction): Promise<boolean> {
  return tx.commit().then(
    () => true,
    (error) => (isKhonsuError(error) ? false : Promise.reject(error)),
  );
}

const contentsOf = (db: Khonsu) => db.transact((tx) => JSON.stringify(seats(tx).page().rows));

async function runConcurrently(random: Random): Promise<{ committed: Committed; final: string }> {
  await using db = await open();
  const committed: Committed = [];
  const clients: { tx: Transaction; steps: Step[] }[] = [];
  let writer = 0;
  for (const [event, number] of randomSchedule(random, 4, 3)) {
    if (event === "begin") clients.push({ tx: db.begin(), steps: [] });
    const { tx, steps } = clients[number]!;
    if (event === "step") {
      const isUndone = random.below(4) === 0;
      const first = random.pick(KINDS);
      for (const kind of isUndone
        ? (["savepoint", first, random.pick(KINDS), "rollback"] as const)
        : [first]) {
        const row = { id: random.below(4), hall: 0, seat: random.below(3), writer: writer++ };
        steps.push({ kind, row, isUndone, result: take(tx, { kind, row }) });
      }
    } else if (event === "commit" && (await commits(tx)))
      committed.push(tx.ignoredKeys.length > 0 ? withRowsDropped(steps) : [steps]);
  }
  return { committed, final: await contentsOf(db) };
}

async function isReproduced(order: readonly Step[][], final: string): Promise<boolean> {
  await using db = await open();
  for (const steps of order) {
    using tx = db.begin();
    if (!steps.every((step) => take(tx, step) === step.result) || !(await commits(tx))) return false;
  }
  return (await contentsOf(db)) === final;
}

function* ordersOf(committed: Committed): Generator<Step[][]> {
  if (committed.length === 0) yield [];
  for (const [i, choices] of committed.entries())
    for (const rest of ordersOf(committed.toSpliced(i, 1)))
      for (const first of choices) yield [first, ...rest];
}

test("transactions that commit on a table with a unique index have a serial order", async () => {
  const property = fc.property(fc.noShrink(fc.noBias(fc.integer())), async (seed) => {
    const { committed, final } = await runConcurrently(new Random(seed));
    for (const order of ordersOf(committed)) if (await isReproduced(order, final)) return;
    expect.fail(
      `No serial order gives ${final}:\n${committed.map((each) => JSON.stringify(each)).join("\n")}`,
    );
  });
  await fc.assert(property, { numRuns: howMany(500, 10_000) });
});
