/** The interface that embedded, shared and cluster stores have in common. */
import type { LiveStore } from "./live/live-options.ts";
import type { TransactionOptions, TransactOptions } from "./transaction/options.ts";
import type { OpenTransaction, TransactionContext } from "./transaction/transaction-context.ts";
import type { CommitEvent, Watch, WatchOptions } from "./watch/watcher.ts";

/**
 * A `Khonsu`, a `SharedKhonsu` or the client of a cluster. Code that awaits its reads runs on all three.
 */
export interface Store extends LiveStore<TransactionContext>, AsyncDisposable {
  /** Runs the body in a transaction, and again after a conflict. */
  transact<R>(body: (tx: TransactionContext) => R | Promise<R>, options?: TransactOptions): Promise<R>;
  /** Begins a transaction that the caller commits or rolls back. */
  begin(options?: TransactionOptions): OpenTransaction;
  /** Reports the commits that change the selected keys. A cluster orders only those of one shard. */
  watch(
    options?: WatchOptions,
  ): AsyncIterableIterator<CommitEvent> & AsyncDisposable & Pick<Watch, "started">;
  close(): Promise<void>;
}
