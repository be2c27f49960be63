/** The operations of the service. Each is one transaction. */
import { randomUUID } from "node:crypto";
import { isKhonsuError, type Khonsu, type Page } from "@khonsu/core";
import { Customer, Order, type OrderRow } from "./schema.ts";

/** Runs at every start. It does nothing if the tables have these columns and indexes. */
export function migrate(db: Khonsu): Promise<void> {
  return db.transact((tx) => {
    tx.defineTable("customers", Customer);
    tx.defineTable("orders", Order);
  });
}

/** Returns the new customer's id, or undefined if the address is taken. */
export async function register(db: Khonsu, email: string, name: string): Promise<string | undefined> {
  const customer = { id: randomUUID(), email: email.toLowerCase(), name };
  try {
    await db.transact((tx) => tx.table("customers", Customer).insert(customer));
    return customer.id;
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) return undefined;
    throw error;
  }
}

/** Returns the number of the order. Concurrent orders conflict only if they are of one customer. */
export function placeOrder(db: Khonsu, email: string, items: string[], total: string): Promise<number> {
  return db.transact((tx) => {
    const customer = tx.table("customers", Customer).by("byEmail").get(email.toLowerCase());
    if (customer === undefined) throw new Error(`No customer has the address ${email}`);
    const orders = tx.table("orders", Order);
    const [last] = orders.page({ prefix: [customer.id], reverse: true, limit: 1 }).rows;
    const number = (last?.number ?? 0) + 1;
    orders.insert({ customer: customer.id, number, at: new Date(), items, total });
    return number;
  });
}

/** A customer's orders, newest first. `after` is the cursor of the previous page. */
export function ordersOf(
  db: Khonsu,
  customer: string,
  limit: number,
  after?: string,
): Promise<Page<OrderRow>> {
  return db.transact((tx) =>
    tx.table("orders", Order).page({ prefix: [customer], reverse: true, limit, after }),
  );
}

export function countOrdersSince(db: Khonsu, since: Date): Promise<number> {
  return db.transact((tx) =>
    tx
      .table("orders", Order)
      .by("byTime")
      .count({ from: [since] }),
  );
}
