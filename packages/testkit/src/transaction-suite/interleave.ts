/**
 * Runs two transactions in a fixed order of steps: the first stops in the middle, the second runs completely,
 * and the first continues.
 */
import { isDeepStrictEqual } from "node:util";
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

const RUNS_MAX = 5;

/**
 * Runs a schedule with blind writes, and repeats it while its outcome is `serial`: that of the first
 * transaction after the other one, without a conflict. That outcome is correct in a cluster if a request was
 * slow (TX-60), but it does not show how a conflict is resolved. A store that always gives it still fails.
 */
export async function repeatWhileSerial<T>(serial: T, schedule: () => Promise<T>): Promise<T> {
  for (let runs = 1; ; runs++) {
    const outcome = await schedule();
    if (runs === RUNS_MAX || !isDeepStrictEqual(outcome, serial)) return outcome;
  }
}
