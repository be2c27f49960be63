/**
 * Transaction reads for each isolation level. Each read finds the visible version and records it, so that the
 * commit can check whether it is still the newest.
 */
import type { ActiveTransaction } from "./active-transaction.ts";
import type { OpenTransactions } from "./open-transactions.ts";
import type { KeyRange } from "./predicate.ts";
import type { RangeRead } from "./range-tracker.ts";
import type { Version } from "./version-chain.ts";
import type { VersionStore } from "./version-store.ts";

export class TrackedReads<V> {
  readonly #store: VersionStore<V>;
  readonly #transactions: OpenTransactions<V>;

  constructor(store: VersionStore<V>, transactions: OpenTransactions<V>) {
    this.#store = store;
    this.#transactions = transactions;
  }

  /** The version that `transaction` sees of the key whose newest version is `newest`. */
  read(transaction: ActiveTransaction<V>, newest: Version<V>): Version<V> {
    const version = this.visible(transaction, newest);
    this.track(transaction, version);
    return version;
  }

  /** Records that `transaction` has read `key`, which has no version. */
  readAbsent(transaction: ActiveTransaction<V>, key: string): void {
    if (transaction.reads !== undefined) this.track(transaction, this.#store.obtain(key).newest);
  }

  /** Like `read`, but the version does not count as read. */
  visible(transaction: ActiveTransaction<V>, newest: Version<V>): Version<V> {
    if (transaction.level === "read-committed" || newest.timestamp <= transaction.snapshot.timestamp) {
      return newest;
    }
    return newest.chain.visibleAt(transaction.snapshot.timestamp);
  }

  /** Records that `transaction` has read `version`. */
  track(transaction: ActiveTransaction<V>, version: Version<V>): void {
    if (transaction.level === "read-committed") {
      transaction.lastReadAt ??= new Map();
      transaction.lastReadAt.set(version.key, this.#transactions.lastCommit);
    }
    const reads = transaction.reads;
    if (reads === undefined) return;
    if (reads.add(version) && version.value === undefined) {
      version.chain.pins++;
      transaction.absentReads ??= [];
      transaction.absentReads.push(version.chain);
    }
  }

  /**
   * Records that `transaction` has read `range`. A scan widens the result, and adds to `hidden`, as it
   * continues.
   */
  trackRange(transaction: ActiveTransaction<V>, range: KeyRange, hidden: readonly string[]): RangeRead {
    const seesNewest = transaction.level === "read-committed";
    const asOf = seesNewest ? this.#transactions.lastCommit : transaction.snapshot.timestamp;
    const read: RangeRead = { ...range, asOf, hidden };
    transaction.reads?.addRange(read);
    return read;
  }
}
