/**
 * Parked transactions: after `retry`, or as a run of a live query, they wait for a change to a key or range
 * that they have read (Harris et al. 2005, §4.3). Each registers itself with the version chains of the keys
 * that it has read, and pins them, so that the store keeps those of absent keys. A transaction is parked in
 * the same synchronous step that finds its reads current, so it cannot miss a change.
 */

import { type Interval, IntervalTree } from "./interval-tree.ts";
import type { ActiveTransaction } from "./open-transactions.ts";
import type { VersionChain } from "./version-chain.ts";

export interface Parked {
  /** Called within each commit that changes the transaction's read set. It must not use the store. */
  readonly wake: () => void;
}

class ParkedTransaction<V> implements Parked {
  readonly chains: readonly VersionChain<V>[];
  readonly ranges: Interval<() => void>[] = [];
  /** The functions that end the waits for rows. */
  readonly rowWaits: (() => void)[] = [];
  readonly wake: () => void;

  constructor(transaction: ActiveTransaction<V>, wake: () => void) {
    const chains = new Set(transaction.reads?.versions.map((version) => version.chain));
    for (let rows = transaction.rowReads; rows !== undefined; rows = rows.next) {
      chains.add(rows.version.chain as VersionChain<V>);
      this.rowWaits.push(rows.park(wake));
    }
    this.chains = [...chains];
    this.wake = wake;
  }
}

export class ParkingLot<V> {
  readonly #parked = new Set<ParkedTransaction<V>>();
  /** The ranges that parked transactions have read, each with the function that wakes its reader. */
  readonly #ranges = new IntervalTree<() => void>();

  get size(): number {
    return this.#parked.size;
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
    }
    return parked;
  }

  /** Removes a parked transaction, and returns the chains that it had pinned. A second call returns none. */
  leave(parked: Parked): readonly VersionChain<V>[] {
    if (!(parked instanceof ParkedTransaction) || !this.#parked.delete(parked)) return [];
    parked.rowWaits.forEach(call);
    for (const range of parked.ranges) this.#ranges.delete(range);
    for (const chain of parked.chains) {
      chain.pins--;
      chain.waiters?.delete(parked.wake);
      if (chain.waiters?.size === 0) chain.waiters = undefined;
    }
    return parked.chains;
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
