// Runs a workload against a store with several concurrent clients, and records the history.
import type { MicroOp, Operation, OperationStatus } from "../history/operation.ts";
import type { AbstractTransaction, Workload } from "./workload.ts";

/** The interface of a store under test: one function that executes a transaction. */
export interface TransactionRunner {
  /**
   * Executes the steps in order in one transaction and completes it. Resolves with the steps, including the
   * results of reads and scans, and with the outcome.
   *
   * The outcome is `ok` only if the commit was acknowledged, and `fail` only if the transaction certainly had
   * no effect. Otherwise it is `unknown`. A rejection is a bug in the runner itself and ends the recording.
   */
  transact(process: number, transaction: AbstractTransaction): Promise<TransactionReport>;
}

export interface TransactionReport {
  readonly outcome: OperationStatus;
  readonly ops: readonly MicroOp[];
}

export interface RecordOptions {
  /** The number of concurrent clients. Default 10. */
  readonly processes?: number;
  /** The total number of transactions. */
  readonly transactions: number;
  /**
   * A clock that never goes back. It is called at each invocation and completion. Default: counts its calls.
   */
  readonly now?: () => number;
  /** Called after each operation. Returning true ends the recording early. */
  readonly onOperation?: (operation: Operation) => boolean | undefined;
}

/** Executes the transactions and returns the history in order of completion. */
export async function recordHistory(
  runner: TransactionRunner,
  workload: Workload,
  options: RecordOptions,
): Promise<Operation[]> {
  const now = options.now ?? countingClock();
  const history: Operation[] = [];
  let left = options.transactions;
  const client = async (process: number): Promise<void> => {
    while (left > 0) {
      left--;
      const transaction = workload.next();
      const invoke = now();
      const { outcome, ops } = await runner.transact(process, transaction);
      const operation = { process, invoke, complete: now(), outcome, ops };
      history.push(operation);
      if (options.onOperation?.(operation)) left = 0;
    }
  };
  await Promise.all(Array.from({ length: options.processes ?? 10 }, (_, process) => client(process)));
  return history;
}

function countingClock(): () => number {
  let time = 0;
  return () => time++;
}
