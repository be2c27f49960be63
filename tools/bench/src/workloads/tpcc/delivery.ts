/**
 * The delivery transaction (clause 2.7). One transaction delivers the oldest new order of every district of a
 * warehouse, and handles the districts concurrently.
 */
import { upTo } from "../workload.ts";
import { loaded, type TableTransaction, Warehouse } from "./schema.ts";

export interface Delivery {
  readonly warehouse: number;
  readonly carrier: number;
  readonly date: number;
}

/** @returns how many districts had an order to deliver */
export async function delivery(tx: TableTransaction, order: Delivery, districts: number): Promise<number> {
  const tables = new Warehouse(tx, order.warehouse);
  const found = await Promise.all(upTo(districts).map((d) => deliverIn(tables, order, d)));
  return found.filter((isDelivered) => isDelivered).length;
}

async function deliverIn(tables: Warehouse, { carrier, date }: Delivery, d: number): Promise<boolean> {
  const [oldest] = (await tables.newOrder.page({ prefix: [d], limit: 1 })).rows;
  if (oldest === undefined) return false;
  const [order, { rows: lines }] = await Promise.all([
    loaded(tables.order.get([d, oldest.order])),
    tables.line.page({ prefix: [d, oldest.order] }),
  ]);
  const customer = await loaded(tables.customer.get([d, order.customer]));
  await tables.newOrder.delete([d, oldest.order]);
  tables.order.upsert({ ...order, carrier });
  for (const line of lines) tables.line.upsert({ ...line, deliveredAt: date });
  const amount = lines.reduce((sum, line) => sum + line.amount, 0);
  tables.customer.upsert({
    ...customer,
    balance: customer.balance + amount,
    deliveries: customer.deliveries + 1,
  });
  return true;
}
