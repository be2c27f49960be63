/** A small table that several files of cases use. */
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { run } from "./steps.ts";
import type { SuiteStores } from "./store.ts";

export const Account = rowType(
  { id: new Int32(), n: new Int32(), note: optional(new Utf8()) },
  { key: "id" },
);

export const account = (id: number, n = 0, note: string | null = null) => ({ id, n, note });

export const accountsOf = (tx: TransactionContext) => tx.table("accounts", Account);

/** Replaces the table by the accounts 1 and 2, written by key. */
export function openAccounts(stores: SuiteStores): Promise<void> {
  return run(stores, (tx) => tx.delete("accounts")).then(() =>
    run(stores, (tx) => {
      for (const id of [1, 2]) accountsOf(tx).upsert(account(id));
    }),
  );
}

/** The committed rows, ordered by key. */
export async function allAccounts(stores: SuiteStores): Promise<ReturnType<typeof account>[]> {
  const rows = await run(stores, (tx) => accountsOf(tx).rows());
  return Array.from(rows, (row) => ({ ...row })).sort((a, b) => a.id - b.id);
}
