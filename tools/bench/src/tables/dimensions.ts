/** The ways in which the suite `scaling` makes a store larger, each with the operation that could suffer. */
import { Khonsu, type RowOf, rowType } from "@khonsu/core";
import { Dictionary, Float64, Int8, Int32, Utf8 } from "apache-arrow";
import { pickRows } from "../workload.ts";
import { khonsuOrders } from "./khonsu-orders.ts";
import { INITIAL_TOTAL, layoutOf, type OrderType } from "./layouts.ts";
import { Model } from "./model.ts";
import type { Orders } from "./orders.ts";
import { awaitedTransfers, expectRow } from "./row-workloads.ts";
import { repeating, type Scenario } from "./scenario.ts";

export interface Dimension {
  /** The size of the small store. */
  readonly size: number;
  readonly unit: string;
  /** Whether the data itself grows, so that the memory per unit is compared. */
  readonly addsData?: boolean;
  open(db: Khonsu, size: number, scale: number): Promise<Scenario>;
}

interface Loaded {
  readonly orders: Orders;
  readonly model: Model;
  check(): Promise<void>;
}

const LAYOUT = layoutOf("everyday", true);
const TABLE = "orders";
/** The rows of a table whose size is not the dimension. */
const ROWS = 20_000;
const ROWS_OF_SMALL_TABLE = 100;

async function load(db: Khonsu, rows: number, name = TABLE): Promise<Loaded> {
  const orders = await khonsuOrders(db, name, LAYOUT);
  const model = new Model(LAYOUT, Math.ceil(rows));
  await model.load(orders);
  return { orders, model, check: async () => model.check(await orders.all()) };
}

async function transfers(db: Khonsu, rows: number, writers: number): Promise<Scenario> {
  const { orders, model, check } = await load(db, rows);
  return { run: awaitedTransfers(writers).runOn(orders, model), check };
}

/** The consumer searches for the first row, which is slow if deleted rows are left in its way. */
async function queue(db: Khonsu, history: number, scale: number, hasIdleWriter = false): Promise<Scenario> {
  const { model, check } = await load(db, ROWS * scale);
  const idle = hasIdleWriter ? db.begin() : undefined;
  idle?.table(TABLE, LAYOUT.type).get(0);
  const rotate = () => {
    const row = model.newRow() as RowOf<OrderType>;
    return db.transact((tx) => {
      const orders = tx.table(TABLE, LAYOUT.type);
      const oldest = orders.page({ limit: 1 }).rows[0]!;
      orders.delete(oldest.id);
      orders.insert(row);
      return oldest;
    });
  };
  const run = repeating(1, () => model.removeOldest(), rotate, expectRow);
  await run(history);
  return { run, check: () => check().finally(() => idle?.rollback()) };
}

/** A reader's age is counted in commits, since nothing happens to it between them. */
function oldReader(measured: "writer" | "reader"): Dimension["open"] {
  return async (db, commits, scale) => {
    const writer = await transfers(db, ROWS * scale, 1);
    const reader = db.begin({ readOnly: true });
    const snapshot = reader.table(TABLE, LAYOUT.type);
    const read = repeating(
      1,
      pickRows(Math.ceil(ROWS * scale)),
      (id) => snapshot.get(id),
      (row, id) => {
        if (row?.total !== INITIAL_TOTAL) throw new Error(`Row ${id} has changed in the reader's snapshot`);
      },
    );
    await read(1);
    await writer.run(commits);
    return {
      run: measured === "writer" ? writer.run : read,
      check: async () => {
        await read(100);
        reader.rollback();
        await writer.check();
      },
    };
  };
}

/** Each commit has moved the first row in an index, and changed another row. A writer's log keeps both. */
async function oldRanges(db: Khonsu, commits: number, scale: number): Promise<Scenario> {
  const rows = Math.ceil(ROWS * scale);
  await load(db, rows);
  const old = db.begin({ isolation: "repeatable-read" });
  const orders = old.table(TABLE, LAYOUT.type);
  const byCustomer = orders.by("byCustomer");
  const read = () =>
    JSON.stringify([orders.get(0), byCustomer.page({ limit: 5 }), byCustomer.count({ from: [0] })]);
  const expected = read();
  for (let n = 0; n < commits; n++)
    await db.transact((tx) => {
      tx.table(TABLE, LAYOUT.type).update(0, { customer: n % 2 });
      tx.table(TABLE, LAYOUT.type).update(n % rows, { total: n });
    });
  const verify = (found: string) => {
    if (found !== expected) throw new Error("A range has changed in an old snapshot");
  };
  return { run: repeating(1, () => 0, read, verify), check: async () => old.rollback() };
}

/**
 * One model covers all tables, since objects for each would add the cache misses of the benchmark itself.
 *
 * @param used how many of the tables get transactions
 */
async function manyTables(db: Khonsu, count: number, used: number): Promise<Scenario> {
  const names = Array.from({ length: count }, (_, i) => `${TABLE}/${i}`);
  for (const name of names) await load(db, ROWS_OF_SMALL_TABLE, name);
  const amounts = new Int32Array(count * ROWS_OF_SMALL_TABLE);
  const pick = pickRows(ROWS_OF_SMALL_TABLE);
  const transfer = (table: number) => {
    const from = pick();
    const to = (from + 1 + (pick() % (ROWS_OF_SMALL_TABLE - 1))) % ROWS_OF_SMALL_TABLE;
    amounts[table * ROWS_OF_SMALL_TABLE + from]!--;
    amounts[table * ROWS_OF_SMALL_TABLE + to]!++;
    return db.transact(async (tx) => {
      const orders = tx.table(names[table]!, LAYOUT.type);
      const source = await orders.get(from);
      const target = await orders.get(to);
      await orders.update(from, { total: source!.total - 1 });
      await orders.update(to, { total: target!.total + 1 });
    });
  };
  return {
    run: repeating(1, pickRows(used), transfer),
    check: async () => {
      for (const [table, name] of names.entries()) {
        const model = new Model(LAYOUT, ROWS_OF_SMALL_TABLE);
        for (let id = 0; id < model.rows; id++)
          model.add(model.newRow().id, amounts[table * model.rows + id]!);
        model.check(await db.transact((tx) => [...tx.table(name, LAYOUT.type).rows()]));
      }
    },
  };
}

const REJECTED = new Error("The line is rejected");

/** Two imports at once, into a table with a unique index. Every fifth insert is rolled back. */
async function imports(db: Khonsu, size: number): Promise<Scenario> {
  await db.transact((tx) => tx.defineTable(TABLE, LAYOUT.type));
  const begin = () => [db.begin(), db.begin({ isolation: "read-committed" })];
  let [open, id, kept] = [begin(), 0, 0];
  const commit = async () => {
    for (const tx of open) await tx.commit();
    const deleted = await db.transact((tx) => tx.table(TABLE, LAYOUT.type).deleteRange({}));
    if (deleted !== kept) throw new Error(`${deleted} rows were imported instead of ${kept}`);
    [open, id, kept] = [begin(), 0, 0];
  };
  const insert = () => {
    try {
      open[id % 2]!.nested((block) => {
        block.table(TABLE, LAYOUT.type).insert(LAYOUT.rowOf(id, id) as RowOf<OrderType>);
        if (id % 5 === 0) throw REJECTED;
      });
      kept++;
    } catch (error) {
      if (error !== REJECTED) throw error;
    }
    return ++id === 2 * size ? commit() : undefined;
  };
  return { run: repeating(1, () => id, insert), check: commit };
}

const Sale = rowType(
  { id: new Int32(), country: new Dictionary(new Utf8(), new Int8()), total: new Float64() },
  { key: "id" },
);

/** The indices of the dictionary are nearly used up, as they often are in a table from pandas. */
async function narrowDictionary(db: Khonsu, rows: number): Promise<Scenario> {
  const sales = Array.from({ length: rows }, (_, id) => ({ id, country: `country ${id % 124}`, total: 0 }));
  await db.transact((tx) => tx.write(TABLE, Sale.toBatch(sales)));
  let sum = 0;
  const sell = (id: number) =>
    db.transact((tx) => {
      const table = tx.table(TABLE, Sale);
      table.update(id, { total: table.get(id)!.total + 1 });
      sum++;
    });
  return {
    run: repeating(1, pickRows(rows), sell),
    check: async () => {
      const stored = Sale.rows((await db.transact((tx) => tx.read(TABLE)))!);
      if (stored.reduce((all, { total }) => all + total, 0) !== sum) throw new Error("A sale is lost");
    },
  };
}

export const DIMENSIONS: Readonly<Record<string, Dimension>> = {
  rows: { size: 50_000, unit: "rows", addsData: true, open: (db, rows) => transfers(db, rows, 1) },
  "rows with a dictionary": { size: 50_000, unit: "rows", addsData: true, open: narrowDictionary },
  "size of two transactions": { size: 500, unit: "inserts each", open: imports },
  history: { size: 100_000, unit: "rows inserted and deleted", open: queue },
  "age of a reader, for a writer": { size: 100_000, unit: "commits", open: oldReader("writer") },
  "age of a reader, for itself": { size: 50_000, unit: "commits", open: oldReader("reader") },
  "age of a writer, for a queue": {
    size: 30_000,
    unit: "commits",
    open: (db, commits, scale) => queue(db, commits, scale, true),
  },
  "age of a writer, for its ranges": { size: 20_000, unit: "commits", open: oldRanges },
  "concurrent writers": {
    size: 16,
    unit: "writers",
    // Conflicts must stay rare, or retries would be measured.
    open: (db, writers, scale) => transfers(db, 5 * ROWS * scale, writers),
  },
  // With all tables in use, the data outgrows the CPU cache. The second dimension leaves that effect out.
  tables: { size: 100, unit: "tables", addsData: true, open: (db, count) => manyTables(db, count, count) },
  "tables, of which 100 are used": {
    size: 100,
    unit: "tables",
    addsData: true,
    open: (db, count, scale) => manyTables(db, count, Math.min(count, Math.ceil(100 * scale))),
  },
};

export interface ScalingSpec {
  readonly suite: "scaling";
  readonly dimension: string;
  readonly size: number;
  /** The factor for the rows of tables whose size is not the dimension. */
  readonly scale: number;
}

export async function openScalingScenario({ dimension, size, scale }: ScalingSpec): Promise<Scenario> {
  return DIMENSIONS[dimension]!.open(await Khonsu.open(), size, scale);
}
