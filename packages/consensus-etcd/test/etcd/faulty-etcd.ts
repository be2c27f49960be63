/**
 * An etcd with seeded network faults. Requests and responses are lost, some requests arrive long after the
 * caller has given up, watches end, and leases expire early.
 */
import type { Prng } from "@khonsu/testkit/simulator";
import {
  type Change,
  type Etcd,
  EtcdError,
  type Range,
  type Txn,
  type WatchedRange,
} from "../../src/index.ts";

export interface EtcdFaults {
  /** The fraction of calls that never reach etcd. */
  readonly lostRequests: number;
  /** The fraction of calls that are executed although the caller gets an error. */
  readonly lostResponses: number;
  /** The fraction of calls that are executed up to 100 ms after the caller got an error. */
  readonly lateRequests: number;
  /** The fraction of changes after which a watch ends. */
  readonly cutWatches: number;
  /** The fraction of renewals that find the lease gone. */
  readonly lostLeases: number;
}

export const MANY_FAULTS: EtcdFaults = {
  lostRequests: 0.05,
  lostResponses: 0.1,
  lateRequests: 0.1,
  cutWatches: 0.05,
  lostLeases: 0.3,
};
const LATE_MS = 100;

export class FaultyEtcd implements Etcd {
  readonly #etcd: Etcd;
  readonly #random: Prng;
  readonly #watching = Promise.withResolvers<void>();
  /** Resolves once the caller has handled the start of its first watch. */
  readonly watching = this.#watching.promise;
  /** The faults can be changed while the etcd is in use. */
  faults: EtcdFaults;
  /** While this is set, watches deliver no events. */
  holdWatches: Promise<void> | undefined = undefined;

  constructor(etcd: Etcd, random: Prng, faults = MANY_FAULTS) {
    this.#etcd = etcd;
    this.#random = random;
    this.faults = faults;
  }

  range(request: Range): ReturnType<Etcd["range"]> {
    return this.#call(() => this.#etcd.range(request));
  }

  txn(request: Txn): ReturnType<Etcd["txn"]> {
    return this.#call(() => this.#etcd.txn(request));
  }

  compact(revision: bigint): Promise<void> {
    return this.#call(() => this.#etcd.compact(revision));
  }

  grantLease(seconds: number): Promise<bigint> {
    return this.#call(() => this.#etcd.grantLease(seconds));
  }

  async keepAlive(lease: bigint): Promise<number> {
    if (!this.#random.chance(this.faults.lostLeases)) return this.#call(() => this.#etcd.keepAlive(lease));
    await this.#etcd.revokeLease(lease).catch(() => {});
    return 0;
  }

  revokeLease(lease: bigint): Promise<void> {
    return this.#call(() => this.#etcd.revokeLease(lease));
  }

  async *watch(
    ranges: readonly WatchedRange[],
    signal: AbortSignal,
  ): AsyncGenerator<readonly Change[], void, undefined> {
    for await (const changes of this.#etcd.watch(ranges, signal)) {
      await this.holdWatches;
      if (changes.length > 0 && this.#random.chance(this.faults.cutWatches)) return;
      yield changes;
      if (changes.length === 0) this.#watching.resolve();
    }
  }

  close(): void {
    this.#etcd.close();
  }

  async #call<R>(call: () => Promise<R>): Promise<R> {
    const { lateRequests, lostResponses, lostRequests } = this.faults;
    const chance = this.#random.fraction();
    if (chance >= lostRequests + lostResponses + lateRequests) return call();
    if (chance >= lostRequests + lostResponses)
      setTimeout(() => call().catch(() => {}), this.#random.fraction() * LATE_MS);
    else if (chance >= lostRequests) await call().catch(() => {});
    throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The test network dropped a request");
  }
}
