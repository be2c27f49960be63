/** Building a unique and a secondary index, beside node:sqlite. */
import { monitorEventLoopDelay } from "node:perf_hooks";
import { DatabaseSync } from "node:sqlite";
import { Khonsu, type RowOf, rowType } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";
import type { Detail } from "../report/row.ts";
import { usedBytes } from "../used-bytes.ts";

const COLUMNS = { id: new Int32(), customer: new Int32(), at: new Float64(), number: new Utf8() };
const Plain = rowType(COLUMNS, { key: "id" });
const Order = rowType(COLUMNS, {
  key: "id",
  indexes: { byCustomer: { on: ["customer", "at"] }, byNumber: { on: ["number"], unique: true } },
});
type OrderRow = RowOf<typeof Order>;

const CUSTOMERS = 1000;
const INDEXES =
  "CREATE INDEX by_customer ON orders (customer, at); CREATE UNIQUE INDEX by_number ON orders (number)";

/** The numbers are distinct, and not in the order of the keys. */
function orderOf(id: number): OrderRow {
  return { id, customer: id % CUSTOMERS, at: id, number: `A-${Math.imul(id, 0x9e3779b1) >>> 0}` };
}

interface Orders {
  addIndexes(): unknown;
  close(): Promise<void> | void;
}

async function khonsuOrders(rows: number): Promise<Orders> {
  const db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => {
    tx.write("orders", Plain.toBatch(Array.from({ length: rows }, (_, id) => orderOf(id))));
  });
  await db.transact((tx) => tx.defineTable("orders", Plain));
  return {
    addIndexes: () => db.transact((tx) => tx.defineTable("orders", Order)),
    close: () => db.close(),
  };
}

async function sqliteOrders(rows: number): Promise<Orders> {
  const db = new DatabaseSync(":memory:");
  db.exec("CREATE TABLE orders (id INTEGER PRIMARY KEY, customer INTEGER, at REAL, number TEXT)");
  const add = db.prepare("INSERT INTO orders VALUES (?, ?, ?, ?)");
  const insert = ({ id, customer, at, number }: OrderRow) => add.run(id, customer, at, number);
  db.exec("BEGIN");
  for (let id = 0; id < rows; id++) insert(orderOf(id));
  db.exec("COMMIT");
  return {
    addIndexes: () => db.exec(INDEXES),
    close: () => db.close(),
  };
}

const STORES = [
  ["khonsu serializable", khonsuOrders],
  ["node:sqlite in memory", sqliteOrders],
] as const;

/** The time and memory of building the two indexes, and the longest pause of the event loop meanwhile. */
export async function indexBuilds(rows: number): Promise<Detail[]> {
  const details: Detail[] = [];
  for (const [store, open] of STORES) {
    const orders = await open(rows);
    const before = await usedBytes();
    const delays = monitorEventLoopDelay({ resolution: 1 });
    delays.enable();
    await new Promise((resolve) => setTimeout(resolve, 5));
    const start = performance.now();
    await orders.addIndexes();
    const milliseconds = Math.round(performance.now() - start);
    await new Promise((resolve) => setTimeout(resolve, 5));
    delays.disable();
    const bytes = ((await usedBytes()) - before) / (2 * rows);
    details.push({
      "two indexes built by": store,
      rows,
      milliseconds,
      "longest pause, ms": Math.round(delays.max / 1e6),
      // SQLite's memory is outside the heap.
      "bytes per entry": open === khonsuOrders ? Number(bytes.toFixed(1)) : "",
    });
    await orders.close();
  }
  return details;
}
