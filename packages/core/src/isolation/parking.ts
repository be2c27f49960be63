/**
 * Parked transactions: after `retry`, or as a run of a live query, they wait for a change to a key or range
 * that they have read (Harris et al. 2005, §4.3). Each registers itself with the version chains of the keys
 * that it has read, and pins them, so that the store keeps those of absent keys. A transaction is parked in
 * the same synchronous step that finds its reads current, so it cannot miss a change.
 */
import type { ActiveTransaction } from "./active-transaction.ts";
import { type Interval, IntervalTree } from "./interval-tree.ts";
import { describeName, type RowKey } from "./row-names.ts";
import type { VersionChain } from "./version-chain.ts";

export interface Parked {
  /** Called within each commit that changes the transaction's read set. It must not use the store. */
  readonly wake: () => void;
}

class ParkedTransaction<V> implements Parked {
  readonly chains: readonly VersionChain<V>[];
  readonly ranges: Interval<() => void>[] = [];
  readonly wake: () => void;

  constructor(transaction: ActiveTransaction<V>, wake: () => void) {
    const reads = transaction.reads;
    this.chains = [...new Set(reads?.versions.map((version) => version.chain))];
    this.wake = wake;
  }
}

export class ParkingLot<V> {
  readonly #parked = new Set<ParkedTransaction<V>>();
  /** The ranges that parked transactions have read, each with the function that wakes its reader. */
  readonly #ranges = new IntervalTree<() => void>();

  /**
   * The function that wakes the readers of a row, by table and row. Building a name and following its chain
   * would cost as much as a small commit.
   */
  readonly #rows = new Map<string, Map<string, () => void>>();

  get size(): number {
    return this.#parked.size;
  }

  get hasRanges(): boolean {
    return !this.#ranges.isEmpty;
  }

  /** @param wake must be unique to this parked transaction */
  park(transaction: ActiveTransaction<V>, wake: () => void): Parked {
    const parked = new ParkedTransaction<V>(transaction, wake);
    this.#parked.add(parked);
    for (const range of transaction.reads?.ranges ?? [])
      parked.ranges.push(this.#ranges.add(range, parked.wake));
    for (const chain of parked.chains) {
      chain.pins++;
      chain.waiters ??= new Set();
      chain.waiters.add(parked.wake);
      this.#indexRow(chain);
    }
    return parked;
  }

  /** Removes a parked transaction, and returns the chains that it had pinned. A second call returns none. */
  leave(parked: Parked): readonly VersionChain<V>[] {
    if (!(parked instanceof ParkedTransaction) || !this.#parked.delete(parked)) return [];
    for (const range of parked.ranges) this.#ranges.delete(range);
    for (const chain of parked.chains) {
      chain.pins--;
      chain.waiters?.delete(parked.wake);
      if (chain.waiters?.size === 0) chain.waiters = undefined;
      this.#indexRow(chain);
    }
    return parked.chains;
  }

  /** Wakes the transactions that have read this row by its key. */
  wakeRow(table: string, row: RowKey): void {
    this.#rows.get(table)?.get(String(row))?.();
  }

  /** Called after a waiter was added or removed. The entry of a row with many waiters is left unchanged. */
  #indexRow(chain: VersionChain<V>): void {
    const { waiters } = chain;
    if (!chain.isName || (waiters?.size ?? 0) > 2) return;
    const { key } = describeName(chain.key);
    const row = chain.key.slice(key.length + 1);
    const rows = this.#rows.get(key) ?? new Map<string, () => void>();
    if (waiters === undefined) rows.delete(row);
    else rows.set(row, waiters.size === 1 ? [...waiters][0]! : () => waiters.forEach(call));
    if (rows.size > 0) this.#rows.set(key, rows);
    else this.#rows.delete(key);
  }

  /** Wakes the transactions that wait for `key`, which has just changed. */
  wake(key: string, chain: VersionChain<V> | undefined): void {
    if (chain?.waiters !== undefined) for (const wake of chain.waiters) wake();
    this.#ranges.eachContaining(key, call);
  }
}

function call(wake: () => void): void {
  wake();
}
