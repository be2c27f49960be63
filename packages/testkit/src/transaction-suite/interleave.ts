/**
 * Runs two transactions in a fixed order of steps: the first stops in the middle, the second runs completely,
 * and the first continues.
 */
import type { TransactionContext } from "@khonsu/core";
import type { SuiteStores, SuiteTransactOptions } from "./store.ts";

export interface Interleaving {
  /** The steps of the first transaction before the other one runs. */
  readonly before: (tx: TransactionContext) => Promise<void> | void;
  /** The second transaction, from beginning to commit. */
  readonly other: (tx: TransactionContext) => Promise<void> | void;
  /** The steps of the first transaction after the other one, before it commits. */
  readonly after: (tx: TransactionContext) => Promise<void> | void;
  readonly options?: SuiteTransactOptions;
  readonly otherOptions?: SuiteTransactOptions;
}

/** Returns how often the body of the first transaction ran. More than once means that it conflicted. */
export async function interleave(stores: SuiteStores, plan: Interleaving): Promise<number> {
  let attempts = 0;
  await stores.settle(
    stores.first.transact(async (tx) => {
      attempts++;
      await plan.before(tx);
      if (attempts === 1) await stores.second.transact((other) => plan.other(other), plan.otherOptions);
      await plan.after(tx);
    }, plan.options),
  );
  return attempts;
}
