/** The declared table that the cases in this folder use. */
import { optional, type RowOf, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";

export const ORDER_COLUMNS = {
  id: new Int32(),
  customer: new Int32(),
  number: new Utf8(),
  note: optional(new Utf8()),
};

export const Order = rowType(ORDER_COLUMNS, {
  key: "id",
  indexes: { byCustomer: { on: ["customer", "number"] }, byNumber: { on: ["number"], unique: true } },
});

export type OrderRow = RowOf<typeof Order>;

export const VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";

export const LEVELS = ["read-committed", "repeatable-read", "serializable"] as const;

export function order(id: number, customer = 1, number = `n${id}`): OrderRow {
  return { id, customer, number, note: null };
}

export const ordersOf = (tx: TransactionContext) => tx.table("orders", Order);

export const idsOf = (rows: Iterable<{ readonly id: number }>): number[] => Array.from(rows, ({ id }) => id);

/** Replaces the table by a new one with these rows. */
export async function openOrders(stores: SuiteStores, rows: readonly OrderRow[] = []): Promise<void> {
  await run(stores, (tx) => tx.delete("orders"));
  await run(stores, async (tx) => {
    await tx.defineTable("orders", Order);
    for (const row of rows) await ordersOf(tx).insert(row);
  });
}

/** The committed rows in the order of their keys, as the other client reads them. */
export async function allOrders(stores: SuiteStores): Promise<OrderRow[]> {
  const { rows } = await stores.settle(stores.second.transact((tx) => ordersOf(tx).page()));
  return rows.map((row) => ({ ...row }));
}

/** The code with which an operation fails, whether it throws or rejects. */
export async function codeOfCall(operation: () => unknown): Promise<unknown> {
  try {
    await operation();
    return undefined;
  } catch (error) {
    return (error as { code?: unknown }).code ?? error;
  }
}
