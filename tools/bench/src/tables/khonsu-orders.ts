/** The workloads' transactions on a table of an embedded store. */
import type { Khonsu, RowOf, Transaction } from "@khonsu/core";
import type { Layout, Order, OrderType } from "./layouts.ts";
import { ORDER_PAGE, type Orders } from "./orders.ts";

export async function khonsuOrders(db: Khonsu, name: string, layout: Layout): Promise<Orders> {
  const { type } = layout;
  // Each layout's keys and rows fit its own row type, which `OrderType` only stands for.
  const keyOf = layout.keyOf as (id: number) => number;
  const stored = (row: Order) => row as RowOf<OrderType>;
  const table = (tx: Transaction) => tx.table(name, type);
  await db.transact((tx) => tx.defineTable(name, type));
  return {
    load: (rows) =>
      db.transact((tx) => {
        for (const row of rows) table(tx).insert(stored(row));
      }),
    get: (id) => db.transact((tx) => table(tx).get(keyOf(id))),
    getByNumber: (number) => db.transact((tx) => table(tx).by("byNumber").get(number)),
    page: (customer, limit) =>
      db.transact(
        (tx) =>
          table(tx)
            .by("byCustomer")
            .page({ from: [customer], limit }).rows,
      ),
    transfer: (from, to) =>
      db.transact((tx) => {
        const orders = table(tx);
        const sourceKey = keyOf(from);
        const targetKey = keyOf(to);
        const source = orders.get(sourceKey)!;
        const target = orders.get(targetKey)!;
        orders.update(sourceKey, { total: source.total - 1 });
        orders.update(targetKey, { total: target.total + 1 });
      }),
    transferAwaiting: (from, to) =>
      db.transact(async (tx) => {
        const orders = table(tx);
        const sourceKey = keyOf(from);
        const targetKey = keyOf(to);
        const source = await orders.get(sourceKey);
        const target = await orders.get(targetKey);
        await orders.update(sourceKey, { total: source!.total - 1 });
        await orders.update(targetKey, { total: target!.total + 1 });
      }),
    update: (id, changes) => db.transact((tx) => table(tx).update(keyOf(id), changes as { note: string })),
    insert: (row) => db.transact((tx) => table(tx).insert(stored(row))),
    insertAndDelete: (row, id) =>
      db.transact((tx) => {
        const orders = table(tx);
        orders.insert(stored(row));
        orders.delete(keyOf(id));
      }),
    placeOrder: (customer, row) =>
      db.transact(async (tx) => {
        const orders = table(tx);
        const page = await orders.by("byCustomer").page({ from: [customer], limit: ORDER_PAGE });
        const { id, total } = page.rows[0]!;
        await orders.insert(stored(row));
        await orders.update(keyOf(id), { total: total + 1 });
        return id;
      }),
    all: () => db.transact((tx) => [...table(tx).rows()]),
  };
}
