/** The values and row types of the tests. */
import { type Khonsu, rowType, type Transaction } from "@khonsu/core";
import { Float64, Int32, type RecordBatch, tableFromArrays } from "apache-arrow";

export const Account = rowType({ id: new Int32(), balance: new Float64() }, { key: "id" });

/** `rows` times the same number. */
export function filled(value: number, rows = 1): RecordBatch {
  return tableFromArrays({ value: new Float64Array(rows).fill(value) }).batches[0]!;
}

export function numberAt(tx: Transaction, key: string): number | undefined {
  return tx.read(key)?.getChild("value")?.get(0);
}

export function look(db: Khonsu, key: string): Promise<number | undefined> {
  return db.transact((tx) => numberAt(tx, key));
}

/** Creates accounts with a balance of 100 each, as a table whose rows conflict individually. */
export async function createAccounts(db: Khonsu, count: number): Promise<void> {
  const rows = Array.from({ length: count }, (_, id) => ({ id, balance: 100 }));
  await db.transact((tx) => tx.write("accounts", Account.toBatch(rows)));
  await db.transact((tx) => tx.table("accounts", Account).upsert(rows[0]!));
}

export function deposit(tx: Transaction, id: number, amount: number): void {
  const accounts = tx.table("accounts", Account);
  accounts.upsert({ id, balance: accounts.get(id)!.balance + amount });
}

export function balances(db: Khonsu): Promise<number[]> {
  return db.transact((tx) => Array.from(tx.table("accounts", Account).rows(), ({ balance }) => balance));
}

/** Commits without a pause, so that no other member of this thread gets to replay. */
export function commitNow(db: Khonsu, body: (tx: Transaction) => void): Promise<unknown> {
  const tx = db.begin();
  body(tx);
  return tx.commit();
}
