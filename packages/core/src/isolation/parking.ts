/**
 * Parked transactions: after `retry`, or as a run of a live query, they wait for a change to a key or range
 * that they have read (Harris et al. 2005, §4.3). Each registers itself with the version chains of the keys
 * that it has read, and pins them, so that the store keeps those of absent keys. A transaction is parked in
 * the same synchronous step that finds its reads current, so it cannot miss a change.
 */

import { IntervalTree } from "./interval-tree.ts";
import type { ActiveTransaction, Snapshots } from "./open-transactions.ts";
import type { VersionChain } from "./version-chain.ts";

export class ParkingLot<V> {
  size = 0;
  /** The ranges that parked transactions have read, each with the function that wakes its reader. */
  readonly #ranges = new IntervalTree<() => void>();
  readonly #snapshots: Snapshots<V>;

  constructor(snapshots: Snapshots<V>) {
    this.#snapshots = snapshots;
  }

  /**
   * @param wake called within the first commit that changes the reads, and perhaps again. It must not use the
   *   store, and must be unique to this parked transaction.
   * @returns a function that ends the wait, and drops the absent keys that only this transaction relied on
   */
  park({ reads, rowReads }: ActiveTransaction<V>, wake: () => void): () => void {
    const chains = new Set(reads?.versions.map((version) => version.chain));
    const ranges = (reads?.ranges ?? []).map((range) => this.#ranges.add(range, wake));
    const rowWaits: (() => void)[] = [];
    for (let rows = rowReads; rows !== undefined; rows = rows.next) {
      chains.add(rows.version.chain as VersionChain<V>);
      rowWaits.push(rows.park(wake));
    }
    for (const chain of chains) {
      chain.pins++;
      chain.waiters ??= new Set();
      chain.waiters.add(wake);
    }
    this.size++;
    let isParked = true;
    return () => {
      if (!isParked) return;
      isParked = false;
      this.size--;
      rowWaits.forEach(call);
      for (const range of ranges) this.#ranges.delete(range);
      for (const chain of chains) {
        chain.waiters?.delete(wake);
        if (chain.waiters?.size === 0) chain.waiters = undefined;
        this.#snapshots.unpin(chain);
      }
    };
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
