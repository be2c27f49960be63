/**
 * Detects leaked transactions, which a caller began manually and never ended. When the garbage collector
 * frees the handle of an open transaction, the detector rolls the transaction back and reports where it
 * began.
 */

import type { TransactionState } from "../transaction/transaction-state.ts";
import type { LeakReport } from "./open-options.ts";
import type { Transaction } from "./transaction.ts";

interface Tracked {
  readonly state: TransactionState;
  readonly transactionId: string;
  readonly begunAt: Error;
}

export class LeakDetector {
  readonly #registry: FinalizationRegistry<Tracked>;

  constructor(onLeak: (report: LeakReport) => void) {
    this.#registry = new FinalizationRegistry(({ state, transactionId, begunAt }) => {
      if (state.status !== "open") return;
      try {
        state.rollback(undefined);
      } catch {
        // A rollback hook has thrown, and there is no caller left to handle the error.
      }
      onLeak({ transactionId, begunAt: begunAt.stack ?? "" });
    });
  }

  watch(transaction: Transaction, state: TransactionState): void {
    const begunAt = new Error(`Transaction ${transaction.id} began here`);
    this.#registry.register(transaction, { state, transactionId: transaction.id, begunAt });
  }
}

/** Whether the store looks for leaks by default: unless NODE_ENV is "production". */
export function isDevelopment(): boolean {
  const { process } = globalThis as { process?: { env?: { NODE_ENV?: string } } };
  return process?.env?.NODE_ENV !== "production";
}
