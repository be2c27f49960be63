/** The two transactions that only read: order-status (clause 2.6) and stock-level (clause 2.8). */
import { type CustomerSelector, find } from "./payment.ts";
import { loaded, type TableTransaction, Warehouse } from "./schema.ts";

/** @returns the lines of the customer's newest order */
export async function orderStatus(
  tx: TableTransaction,
  w: number,
  d: number,
  selector: CustomerSelector,
): Promise<number> {
  const tables = new Warehouse(tx, w);
  const { customer } = await find(tables, d, selector);
  const { rows } = await tables.order
    .by("byCustomer")
    .page({ prefix: [d, customer], reverse: true, limit: 1 });
  return (await tables.line.page({ prefix: [d, rows[0]!.order] })).rows.length;
}

/** @returns how many of the items in the last twenty orders are low on stock */
export async function stockLevel(
  tx: TableTransaction,
  w: number,
  d: number,
  threshold: number,
): Promise<number> {
  const tables = new Warehouse(tx, w);
  const { nextOrder } = await loaded(tables.next.get(d));
  const { rows } = await tables.line.page({ from: [d, nextOrder - 20], to: [d, nextOrder] });
  const items = [...new Set(rows.map(({ item }) => item))];
  const stocks = await Promise.all(items.map((item) => loaded(tables.stock.get(item))));
  return stocks.filter(({ quantity }) => quantity < threshold).length;
}
