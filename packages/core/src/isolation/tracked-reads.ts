/**
 * Transaction reads for each isolation level. Each read finds the visible version and records it, so that the
 * commit can check whether it is still the newest.
 */
import type { ActiveTransaction, OpenTransactions } from "./open-transactions.ts";
import type { KeyRange } from "./predicate.ts";
import type { RangeRead } from "./range-tracker.ts";
import { ReadSet } from "./read-set.ts";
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
  read(transaction: ActiveTransaction<V>, newest: Version<V>, isLookup = false): Version<V> {
    const version = this.visible(transaction, newest);
    this.track(transaction, version, isLookup);
    return version;
  }

  /** Records that `transaction` has read `key`, which has no version. */
  readAbsent(transaction: ActiveTransaction<V>, key: string, isLookup = false): void {
    if (transaction.isTracked) this.track(transaction, this.#store.obtain(key).newest, isLookup);
  }

  /** Like `read`, but the version does not count as read. */
  visible(transaction: ActiveTransaction<V>, newest: Version<V>): Version<V> {
    if (transaction.isReadCommitted || newest.timestamp <= transaction.snapshotAt) {
      return newest;
    }
    return newest.chain.visibleAt(transaction.snapshotAt);
  }

  /**
   * Records that `transaction` has read `version`.
   *
   * @param isLookup whether the program does not get the value, and so cannot base a write on it (RW-11)
   */
  track(transaction: ActiveTransaction<V>, version: Version<V>, isLookup = false): void {
    if (!transaction.isTracked) return;
    if (transaction.isReadCommitted) this.noteReadTime(transaction, version.key, isLookup);
    this.#add(transaction, version);
  }

  /** Records a read of the visible version of a key, on which no later write is based (RW-21). */
  trackWithoutBaseline(transaction: ActiveTransaction<V>, key: string): void {
    if (transaction.isTracked)
      this.#add(transaction, this.visible(transaction, this.#store.obtain(key).newest));
  }

  #add(transaction: ActiveTransaction<V>, version: Version<V>): void {
    const reads = readSetOf(transaction);
    if (reads.add(version) && version.value === undefined) {
      version.chain.pins++;
      reads.absent ??= [];
      reads.absent.push(version.chain);
    }
  }

  /** Under read committed, the baseline of a later write follows from these times. */
  noteReadTime(transaction: ActiveTransaction<V>, key: string, isLookup: boolean): void {
    const reads = readSetOf(transaction);
    const times = isLookup ? "lastLookupAt" : "lastReadAt";
    reads[times] ??= new Map();
    reads[times].set(key, this.#transactions.lastCommit);
  }

  /**
   * Records that `transaction` has read `range`. A scan widens the result, and adds to `hidden`, as it
   * continues.
   */
  trackRange(
    transaction: ActiveTransaction<V>,
    range: KeyRange,
    hidden: readonly string[],
    isLookup = false,
  ): RangeRead {
    const seesNewest = transaction.isReadCommitted;
    const asOf = seesNewest ? this.#transactions.lastCommit : transaction.snapshotAt;
    const read: RangeRead = { ...range, asOf, hidden, isLookup };
    if (transaction.isTracked) readSetOf(transaction).addRange(read);
    return read;
  }
}

function readSetOf<V>(transaction: ActiveTransaction<V>): ReadSet<V> {
  transaction.reads ??= new ReadSet<V>();
  return transaction.reads;
}
