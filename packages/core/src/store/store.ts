/** The embedded store: the class that applications open. */

import type { LiveOptions, LiveQuery } from "../live/live-options.ts";
import { live } from "../live/live-query.ts";
import type { TransactionOptions, TransactOptions } from "../transaction/options.ts";
import { transact } from "../transaction/transact.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import type { Watch, WatchOptions } from "../watch/watcher.ts";
import { isDevelopment, LeakDetector } from "./leak-detector.ts";
import { loadStore } from "./load-store.ts";
import type { LeakReport, OpenOptions } from "./open-options.ts";
import type { Stats } from "./stats.ts";
import { StoreHost } from "./store-host.ts";
import { Transaction } from "./transaction.ts";

const NO_OPTIONS: TransactOptions = {};

export class Khonsu implements AsyncDisposable {
  readonly #host: StoreHost;
  readonly #leaks: LeakDetector | undefined;

  /** @internal */
  protected constructor(host: StoreHost, options: OpenOptions) {
    const detects = options.detectLeaks ?? isDevelopment();
    this.#host = host;
    this.#leaks = detects ? new LeakDetector(options.onLeak ?? warnOfLeak) : undefined;
  }

  /**
   * Opens a store, and loads all values of its storage into memory.
   *
   * @example
   * ```ts
   * await using db = await Khonsu.open();
   * await db.transact((tx) => tx.write("greeting", batch));
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`; `KHONSU_STORAGE_CORRUPT`, `KHONSU_STORAGE_FORMAT`,
   *   `KHONSU_STORAGE_FAILED`.
   */
  static async open(options: OpenOptions = {}): Promise<Khonsu> {
    return new Khonsu(new StoreHost(options, await loadStore(options)), options);
  }

  /**
   * Begins a transaction that the caller commits or rolls back. `using` rolls it back at the end of the scope
   * unless it has been committed.
   *
   * @example
   * ```ts
   * using tx = db.begin();
   * tx.table("accounts", Account).upsert({ owner: "alice", balance: 100 });
   * await tx.commit();
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`, `KHONSU_STORE_CLOSED`, `KHONSU_STORAGE_FAILED`.
   */
  begin(options: TransactionOptions = NO_OPTIONS): Transaction {
    return this.#manualHandle(this.#host.start(options, this.#host.admit(options), false, false));
  }

  /**
   * Begins a read-only serializable transaction as soon as there is a safe snapshot. Its reads are not
   * tracked, and its commit cannot fail (Ports & Grittner 2012, §4.3).
   *
   * @example
   * ```ts
   * using tx = await db.beginDeferrable();
   * const accounts = [...tx.table("accounts", Account).rows()];
   * ```
   */
  async beginDeferrable(): Promise<Transaction> {
    return this.#manualHandle(await this.#host.beginDeferrable({}, false));
  }

  #manualHandle(state: TransactionState): Transaction {
    const transaction = new Transaction(state, 0);
    this.#leaks?.watch(transaction, state);
    return transaction;
  }

  /**
   * Runs `body` in a transaction and commits it. After a conflict the body runs again. It may be synchronous
   * or asynchronous, and must have no side effects outside the transaction, because it may run more than
   * once.
   *
   * @example
   * ```ts
   * await db.transact((tx) => {
   *   const accounts = tx.table("accounts", Account);
   *   const balance = accounts.get("alice")?.balance ?? 0;
   *   accounts.upsert({ owner: "alice", balance: balance + 10 });
   * });
   * ```
   * @returns the result of the body, once the transaction is durable.
   * @throws the error of the body, after a rollback; KhonsuError `KHONSU_RETRIES_EXHAUSTED`,
   * `KHONSU_TIMEOUT`, `KHONSU_ABORTED`; errors of `Transaction.commit` that are not conflicts.
   */
  transact<R>(body: (tx: Transaction) => R | Promise<R>, options: TransactOptions = NO_OPTIONS): Promise<R> {
    return transact(this.#host, body, options);
  }

  /**
   * Runs `body` in a read-only transaction, and again whenever a key, row or index range that it has read
   * changes. Each result comes from one snapshot and is durable. The iteration ends when the store closes.
   *
   * @example
   * ```ts
   * const balances = db.live((tx) => tx.table("accounts", Account).get("alice")?.balance);
   * for await (const balance of balances) console.log(balance);
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`; the iteration ends with the error of the body,
   *   `KHONSU_ABORTED` or `KHONSU_STORAGE_FAILED`.
   */
  live<R>(body: (tx: Transaction) => R | Promise<R>, options: LiveOptions = {}): LiveQuery<R> {
    return live(this.#host, body, options);
  }

  /**
   * Iterates over commits in commit order, starting now or after `fromTimestamp`, with one event for each
   * commit.
   *
   * @example
   * ```ts
   * for await (const { timestamp, changes } of db.watch({ prefix: "orders/" })) {
   *   for (const { key, kind } of changes) console.log(timestamp, kind, key);
   * }
   * ```
   * @throws KhonsuError `KHONSU_WATCH_TOO_OLD`, `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`,
   *   `KHONSU_STORE_CLOSED`; the iteration ends with `KHONSU_WATCH_OVERFLOW`, `KHONSU_ABORTED` or
   *   `KHONSU_STORAGE_FAILED`.
   */
  watch(options: WatchOptions = {}): Watch {
    return this.#host.watch(options);
  }

  /**
   * Returns the store's current counters and sizes.
   *
   * @example
   * ```ts
   * const { commits, retries, openTransactions } = db.stats();
   * ```
   */
  stats(): Stats {
    return this.#host.stats();
  }

  /**
   * Rejects new transactions, rolls back open ones, waits for pending commits to reach the storage, and
   * closes the storage. Later calls return the same promise.
   *
   * @example
   * ```ts
   * await db.close();
   * ```
   */
  close(): Promise<void> {
    return this.#host.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function warnOfLeak({ transactionId, begunAt }: LeakReport): void {
  console.warn(`Khonsu: the transaction ${transactionId} was left open, and was rolled back.\n${begunAt}`);
}
