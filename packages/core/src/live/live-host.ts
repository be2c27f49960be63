/** The store interface for `retry` and live queries: a watch on a transaction's read set. */
import { KhonsuError } from "../errors.ts";
import type { AbortScope } from "../transaction/abort-scope.ts";
import type { TransactOptions } from "../transaction/options.ts";
import type { TransactHost } from "../transaction/transact.ts";
import type { ScopedState } from "../transaction/transaction-state.ts";

export interface LiveHost<S extends ScopedState, T> extends TransactHost<S, T, TransactOptions> {
  /**
   * Watches the keys, rows and ranges that an open transaction has read, even after it ends.
   *
   * @param onChange called after a change, and if the store stops. It may be called immediately, within a
   * commit and more than once, so it should only record the event.
   * @returns a function that ends the watch; undefined if the transaction has read nothing
   */
  watchReads(state: S, onChange: () => void): (() => void) | undefined;
  /**
   * Whether the reads that were last watched are unchanged. Never rejects. A store that calls `onChange`
   * before it acknowledges a commit omits this method.
   */
  validateReads?(): Promise<boolean>;
  /**
   * Reports connection state changes until the returned function is called. Only remote stores implement it.
   */
  watchConnection?(listener: (connected: boolean) => void): () => void;
}

/** Implements `TransactHost.waitForChange`. @internal */
export async function awaitChange<S extends ScopedState>(
  host: Pick<LiveHost<S, unknown>, "watchReads">,
  state: S,
  abort: AbortScope | undefined,
): Promise<void> {
  let unwatch: (() => void) | undefined;
  const changed = new Promise<void>((resolve) => {
    unwatch = host.watchReads(state, resolve);
  });
  try {
    state.rollback(undefined);
    if (unwatch === undefined)
      throw new KhonsuError("KHONSU_RETRY_WITHOUT_READS", "Cannot wait for a change: nothing was read");
    await (abort === undefined ? changed : abort.race(changed));
  } finally {
    unwatch?.();
  }
}
