/**
 * `orElse` and `check` as functions, which combine bodies before a transaction begins (Harris et al. 2005).
 */
import type { TransactionContext } from "./transaction-context.ts";

/**
 * A body that runs `first`, and runs `second` if `first` calls `retry`. If both do, the transaction waits for
 * a change to the reads of either.
 *
 * @example
 * ```ts
 * const job = await db.transact(orElse(takeFrom("urgent"), takeFrom("normal")));
 * ```
 */
export function orElse<T extends TransactionContext, R>(
  first: (tx: T) => R,
  second: (tx: T) => R,
): (tx: T) => R {
  return (tx) => tx.orElse(first, second);
}

/** Calls `retry` unless `condition` holds. */
export function check(tx: TransactionContext, condition: boolean): void {
  tx.check(condition);
}
