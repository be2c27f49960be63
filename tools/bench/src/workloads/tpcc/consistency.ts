/**
 * Checks all twelve consistency conditions of clause 3.3.2. Nothing else may run at the same time, because
 * each district is read at its own snapshot.
 */
import { assertEqual, upTo } from "../workload.ts";
import { deliveredAtFirst } from "./load.ts";
import { readOrders } from "./orders.ts";
import type { Scale } from "./scale.ts";
import { loaded, type TableStore, type TableTransaction, WAREHOUSE, Warehouse } from "./schema.ts";

const READ_ONLY = { readOnly: true };

/** The sums of the history rows by district of the payment, and by customer. */
type Paid = Map<string, number>;

interface DistrictTotals {
  readonly ytd: number;
  readonly paid: number;
  /** The orders that were delivered since the initial population. */
  readonly delivered: number;
}

/**
 * @param delivered how many deliveries the callers saw acknowledged, over all warehouses
 * @throws Error that names the first condition that does not hold
 */
export async function checkConsistency(store: TableStore, scale: Scale, delivered: number): Promise<void> {
  const paid: Paid = new Map();
  for (const w of upTo(scale.warehouses)) {
    const history = await store.transact(
      async (tx) => [...(await new Warehouse(tx, w).history.rows())],
      READ_ONLY,
    );
    for (const { district, customerWarehouse, customerDistrict, customer, amount } of history) {
      for (const payer of [`${w}/${district}`, `${customerWarehouse}/${customerDistrict}/${customer}`]) {
        paid.set(payer, (paid.get(payer) ?? 0) + amount);
      }
    }
  }
  let found = 0;
  for (const w of upTo(scale.warehouses)) found += await checkWarehouse(store, w, scale, paid);
  assertEqual("3.3.2.11, orders delivered since the population", found, delivered);
}

/** @returns how many orders were delivered since the initial population */
async function checkWarehouse(store: TableStore, w: number, scale: Scale, paid: Paid): Promise<number> {
  const totals: DistrictTotals[] = [];
  for (const d of upTo(scale.districts))
    totals.push(await store.transact((tx) => checkDistrict(tx, w, d, scale, paid), READ_ONLY));
  const { ytd } = await store.transact((tx) => loaded(new Warehouse(tx, w).ytd.get(WAREHOUSE)), READ_ONLY);
  const sum = (of: (each: DistrictTotals) => number) => totals.reduce((total, each) => total + of(each), 0);
  assertEqual(
    `3.3.2.1, W_YTD of warehouse ${w} by districts`,
    ytd,
    sum((each) => each.ytd),
  );
  assertEqual(
    `3.3.2.8, W_YTD of warehouse ${w} by history`,
    ytd,
    sum((each) => each.paid),
  );
  return sum((each) => each.delivered);
}

async function checkDistrict(
  tx: TableTransaction,
  w: number,
  d: number,
  scale: Scale,
  paid: Paid,
): Promise<DistrictTotals> {
  const where = `of district ${d} of warehouse ${w}`;
  const tables = new Warehouse(tx, w);
  const { nextOrder } = await loaded(tables.next.get(d));
  const { ytd } = await loaded(tables.ytd.get(d));
  const found = await readOrders(tables, d);
  const { orders, fresh } = found;
  assertEqual(`3.3.2.2, D_NEXT_O_ID ${where}`, nextOrder - 1, Math.max(...orders.keys()));
  if (fresh.size > 0) {
    assertEqual(`3.3.2.2, the largest NO_O_ID ${where}`, Math.max(...fresh), nextOrder - 1);
    assertEqual(`3.3.2.3, rows of NEW-ORDER ${where}`, fresh.size, nextOrder - Math.min(...fresh));
  }
  const counted = [...orders.values()].reduce((sum, order) => sum + order.row.lines, 0);
  assertEqual(`3.3.2.4, rows of ORDER-LINE ${where}`, found.lines, counted);
  const owed = new Map<number, number>();
  for (const [o, { row, lines }] of orders) {
    const which = `${where}, order ${o}`;
    assertEqual(
      `3.3.2.5, whether O_CARRIER_ID is null ${which}`,
      Number(row.carrier === 0),
      Number(fresh.has(o)),
    );
    assertEqual(`3.3.2.6, O_OL_CNT ${which}`, row.lines, lines.length);
    for (const line of lines)
      assertEqual(
        `3.3.2.7, whether OL_DELIVERY_D is null ${which}`,
        Number(line.deliveredAt === 0),
        Number(row.carrier === 0),
      );
    const amount = row.carrier === 0 ? 0 : lines.reduce((sum, line) => sum + line.amount, 0);
    owed.set(row.customer, (owed.get(row.customer) ?? 0) + amount);
  }
  const paidHere = paid.get(`${w}/${d}`) ?? 0;
  assertEqual(`3.3.2.9, D_YTD ${where}`, ytd, paidHere);
  await checkCustomers(tx, w, d, scale, owed, paid);
  return { ytd, paid: paidHere, delivered: orders.size - fresh.size - deliveredAtFirst(scale.customers) };
}

async function checkCustomers(
  tx: TableTransaction,
  w: number,
  d: number,
  scale: Scale,
  owed: ReadonlyMap<number, number>,
  paid: Paid,
): Promise<void> {
  const { rows } = await new Warehouse(tx, w).customer.page({ prefix: [d] });
  for (const { customer, balance, ytdPayment } of rows) {
    const which = `of customer ${customer} of district ${d} of warehouse ${w}`;
    const delivered = owed.get(customer) ?? 0;
    assertEqual(
      `3.3.2.10, C_BALANCE ${which}`,
      balance,
      delivered - (paid.get(`${w}/${d}/${customer}`) ?? 0),
    );
    assertEqual(`3.3.2.12, C_BALANCE and C_YTD_PAYMENT ${which}`, balance + ytdPayment, delivered);
  }
  assertEqual(`customers of district ${d} of warehouse ${w}`, rows.length, scale.customers);
}
