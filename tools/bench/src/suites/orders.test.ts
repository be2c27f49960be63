/** Khonsu and SQLite do the same work in the suite `orders`, and its audit finds damaged data. */
import { Khonsu, type TransactionContext } from "@khonsu/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { audit } from "../orders/audit/audit.ts";
import { embeddedDatabase } from "../orders/khonsu/embedded.ts";
import { sqliteDatabase } from "../orders/sqlite/database.ts";
import type { Database } from "../orders/stores/database.ts";
import { MIX, scaleOf } from "../orders/workload/distributions.ts";
import { execute } from "../orders/workload/drive.ts";
import { TABLES } from "../orders/workload/schema.ts";
import { Terminal } from "../orders/workload/terminal.ts";
import { UNKNOWN_ITEM } from "../orders/workload/transactions.ts";

const scale = scaleOf(2, 300);
const terminal = new Terminal({ scale, callers: 1, seed: 1 }, 0);
const requests = Array.from({ length: 500 }, () => terminal.next());

/** Loads the database and runs the requests. An outcome is a result, or the code of an error. */
async function runOn(database: Database) {
  onTestFinished(() => database.close());
  await database.load(scale);
  const loaded = await database.totals();
  const outcomes: unknown[] = [];
  const acknowledged = await execute(async (request) => {
    const called = database.call(request, 0);
    outcomes.push(await called.catch(({ code }) => code));
    await called;
  }, requests);
  const expected = { ...acknowledged, warehouses: scale.warehouses, loaded };
  return { outcomes, expected, totals: await database.totals() };
}

test("the transactions have equal results and effects on Khonsu and SQLite", async () => {
  // Results include the times of orders and deliveries.
  vi.setSystemTime("2026-02-03");
  onTestFinished(() => void vi.useRealTimers());
  const khonsu = await runOn(embeddedDatabase(await Khonsu.open()));
  expect(await runOn(sqliteDatabase())).toEqual(khonsu);
  expect(new Set(requests.map(({ kind }) => kind))).toEqual(new Set(Object.keys(MIX)));
  expect(khonsu.outcomes).toContain(UNKNOWN_ITEM);
  audit(khonsu.totals, khonsu.expected);
});

test("the audit finds a broken total, a lost row and a lost transaction", async () => {
  const db = await Khonsu.open();
  const database = embeddedDatabase(db);
  const { totals, expected } = await runOn(database);
  expect(() => audit(totals, { ...expected, orders: expected.orders + 1 })).toThrow("the new orders");
  expect(() => audit(totals, { ...expected, payments: expected.payments + 1 })).toThrow("the new payments");
  // The audit names only the first violation, so each damage is to something that it checks earlier.
  const damages: [string, (tx: TransactionContext) => unknown][] = [
    ["the stock counts", (tx) => tx.table("stock", TABLES.stock).update([1, 1], { s_order_cnt: -1 })],
    ["condition 12", (tx) => tx.table("customer", TABLES.customer).update([2, 9, 1], { c_balance: 0.5 })],
    ["condition 4", (tx) => tx.table("order_line", TABLES.order_line).delete([2, 3, 1, 1])],
    ["condition 1,", (tx) => tx.table("warehouse", TABLES.warehouse).update(1, { w_ytd: 0 })],
  ];
  for (const [violation, damage] of damages) {
    await db.transact(damage);
    const damaged = await database.totals();
    expect(() => audit(damaged, expected)).toThrow(violation);
  }
});
