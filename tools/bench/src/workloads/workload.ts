/**
 * A workload of transactions. It runs on anything that can run a function in a transaction: an embedded store
 * or a cluster. The functions await their reads, so that transactions on the embedded store interleave at
 * each read.
 */
import type { TransactionContext, TransactOptions } from "@khonsu/core";
import type { Prng } from "@khonsu/testkit/simulator";

export interface TransactionStore {
  transact<R>(body: (tx: TransactionContext) => Promise<R>, options?: TransactOptions): Promise<R>;
}

export type Outcome = "committed" | "rolled back by its user";

/** One transaction with its drawn parameters. */
export interface Unit {
  /** The name of the transaction's kind in the workload. */
  readonly kind: string;
  run(store: TransactionStore): Promise<Outcome>;
}

export interface Workload {
  readonly name: string;
  load(store: TransactionStore): Promise<void>;
  /** Draws a caller's next transaction. */
  next(random: Prng, caller: number): Unit;
  /**
   * Compares the store with the results that the callers got. Nothing else may run at the same time.
   * @throws Error if the two contradict each other
   */
  check(store: TransactionStore): Promise<void>;
}

/** For rows that are new. The cluster then need not be asked for the value that a write replaces. */
export const NEW = { ifAbsent: true } as const;

/** How many transactions load data at the same time. */
const LOADERS = 2;

/** Runs `work` over `items` in transactions of at most `size` items, several at a time. */
export async function inTransactions<Tx, T>(
  store: { transact(body: (tx: Tx) => Promise<void>): Promise<void> },
  items: readonly T[],
  work: (tx: Tx, item: T) => void,
  size = 100,
): Promise<void> {
  let from = 0;
  const loader = async () => {
    while (from < items.length) {
      const part = items.slice(from, from + size);
      from += size;
      await store.transact(async (tx) => {
        for (const item of part) work(tx, item);
      });
    }
  };
  await Promise.all(Array.from({ length: LOADERS }, loader));
}

/** The numbers 1, 2, 3 and so on up to `count`. */
export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

/** @throws Error that names the condition, unless `actual` equals `expected` */
export function assertEqual(what: string, actual: number, expected: number): void {
  if (actual !== expected) throw new Error(`Inconsistent: ${what}: ${actual} instead of ${expected}`);
}
