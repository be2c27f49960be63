/** What the claims of an embedded store need to know about its transactions. */
import { CommitConflict } from "../isolation/commit-conflict.ts";
import { type ClaimScope, Claims } from "../transaction/claims.ts";
import type { Contention } from "../transaction/transact.ts";
import { BufferedRows, type TransactionState } from "../transaction/transaction-state.ts";

export class StoreContention implements Contention<TransactionState> {
  readonly claims = new Claims();

  *writesOf({ writes }: TransactionState): Iterable<ClaimScope> {
    for (const { key, operation } of writes.entries) {
      if (operation instanceof BufferedRows)
        for (const row of operation.rows) yield { key, row: String(row.key) };
      else yield { key };
    }
  }

  scopeOf(conflict: unknown): ClaimScope | undefined {
    return conflict instanceof CommitConflict ? conflict.detail : undefined;
  }
}
