/**
 * The attempts of `transact` in an embedded store: how each one begins, what it waits for after `retry`, and
 * how long `transact` pauses after a conflict.
 */

import { CommitConflict } from "../isolation/commit-conflict.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { awaitChange, type LiveHost } from "../live/live-host.ts";
import type { Runtime } from "../runtime.ts";
import type { AbortScope } from "../transaction/abort-scope.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { TransactOptions } from "../transaction/options.ts";
import type { Conflict } from "../transaction/transact.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import type { StoreHost } from "./store-host.ts";
import { Transaction } from "./transaction.ts";

const IMMEDIATE_RETRIES = 8;
const BACKOFF_CAP_MS = 50;

export class Attempts implements LiveHost<TransactionState, Transaction> {
  readonly runtime: Runtime;
  readonly maxRetries: number;
  readonly #store: StoreHost;

  constructor(store: StoreHost, maxRetries: number) {
    this.runtime = store.runtime;
    this.maxRetries = maxRetries;
    this.#store = store;
  }

  begin(
    options: TransactOptions,
    isTracked: boolean,
    abort: AbortScope | undefined,
  ): TransactionState | Promise<TransactionState> {
    let policy: ConflictPolicy;
    try {
      if (options.deferrable === true) return this.#beginDeferrable(options, isTracked, abort);
      policy = this.#store.admit(options);
    } catch (error) {
      return this.#beginAfter(error, options, isTracked, abort);
    }
    return this.#store.start(options, policy, true, isTracked);
  }

  async #beginAfter(
    error: unknown,
    options: TransactOptions,
    isTracked: boolean,
    abort: AbortScope | undefined,
  ): Promise<TransactionState> {
    const ready = this.#store.whenReady(error);
    if (ready === undefined) throw error;
    await (abort === undefined ? ready : abort.race(ready));
    return this.begin(options, isTracked, abort);
  }

  #beginDeferrable(
    options: TransactOptions,
    isTracked: boolean,
    abort: AbortScope | undefined,
  ): Promise<TransactionState> {
    const isWanted = () => abort?.error === undefined;
    const begun = this.#store.beginDeferrable(options, true, isTracked, isWanted);
    if (abort === undefined) return begun;
    // The transaction may begin just as the signal or the timeout cancels the wait.
    begun.then(
      (state) => abort.error !== undefined && state.rollback(abort.error),
      () => {},
    );
    return abort.race(begun);
  }

  handleOf(state: TransactionState): Transaction {
    return new Transaction(state, 0);
  }

  commit(state: TransactionState): CommitTimestamp | Promise<CommitTimestamp> {
    return this.#store.commit(state);
  }

  waitForChange(state: TransactionState, abort: AbortScope | undefined): Promise<void> {
    // On a safe snapshot a read-only transaction tracks no reads. Its body runs once more, tracked, and then
    // waits.
    if (!state.active.isTracked || state.status !== "open") {
      state.rollback(undefined);
      return Promise.resolve();
    }
    return awaitChange(this, state, abort);
  }

  watchReads(state: TransactionState, onChange: () => void): (() => void) | undefined {
    const { manager, ending } = this.#store;
    if (state.active.reads === undefined && state.active.rowReads === undefined) return undefined;
    const parked = manager.park(state.active, onChange);
    if (parked === undefined) onChange();
    const forget = ending.listen(onChange);
    return () => {
      forget();
      if (parked !== undefined) manager.unpark(parked);
    };
  }

  isConflict(error: unknown): boolean {
    return error instanceof CommitConflict || this.#store.whenReady(error) !== undefined;
  }

  toConflict(error: unknown): Conflict {
    return error instanceof CommitConflict ? error.toError() : (error as Conflict);
  }

  /**
   * In each round of attempts at least one of the conflicting transactions commits, so the first retries are
   * immediate. Later ones wait for a random time below a limit that doubles: 1, 2, 4 … ms.
   */
  pauseBefore(retry: number): number {
    if (retry <= IMMEDIATE_RETRIES) return 0;
    return this.runtime.random() * Math.min(BACKOFF_CAP_MS, 2 ** (retry - IMMEDIATE_RETRIES - 1));
  }

  noteRetry(): void {
    this.#store.counters.retries++;
  }
}
