/**
 * Advisory locks on contended keys. After a conflict, a transaction requests a lock on all keys that it is
 * likely to touch. While it holds the lock, other transactions that requested one of these keys wait, so that
 * it commits instead of conflicting again. Transactions that only read a key share it. The leader that grants
 * the locks keeps the queue in memory.
 *
 * An advisory lock is a hint (TX-33). It delays transactions that request one and has no other effect: shards
 * certify every transaction in the same way, and locks are not logged. When the leader is lost, its locks are
 * lost too.
 *
 * - Two transactions hold a lock on the same key only if both read it, or if the lease of the first has
 *   expired.
 * - A holder renews its lease by repeating its request.
 * - The oldest transaction goes first. A younger one may overtake it for a limited time while the older waits
 *   for others.
 * - Every request gets a timely response. The lock is denied if the transaction has waited too long or the
 *   queue is full.
 */
import type { Runtime } from "@khonsu/core";
import type { AdvisoryLockRequest, Footprint } from "../../ports/advisory-lock-request.ts";
import { Deadlines } from "../../time/deadlines.ts";
import { AdvisoryLockTable } from "./advisory-lock-table.ts";

/** @internal */
export interface AdvisoryLockLimits {
  /** How long a lock lasts if its holder sends nothing, in milliseconds. Default 1,000. */
  readonly leaseMs: number;
  /** How long a transaction waits for a lock, in milliseconds. Default 1,000. */
  readonly waitMs: number;
  /** After this time no younger transaction overtakes one that waits, in milliseconds. Default 250. */
  readonly overtakenMs: number;
  /** How many transactions may await or hold a lock. Default 512. */
  readonly requestsMax: number;
}

export const DEFAULT_LOCK_LIMITS: AdvisoryLockLimits = Object.freeze({
  leaseMs: 1000,
  waitMs: 1000,
  overtakenMs: 250,
  requestsMax: 512,
});

/** Since the replica was opened. @internal */
export interface AdvisoryLockCounters {
  granted: number;
  /** Locks that were released because their lease expired. */
  expired: number;
  /** Requests that were denied. */
  denied: number;
}

type Deadline = ReturnType<Deadlines["add"]>;

interface WaitingRequest {
  readonly request: AdvisoryLockRequest;
  readonly deadline: Deadline;
  /** Younger transactions may overtake until this time, by the runtime's clock. */
  readonly overtakenUntil: number;
  readonly respond: (isGranted: boolean) => void;
}

interface Holding {
  readonly request: AdvisoryLockRequest;
  readonly lease: Deadline;
}

/** @internal */
export class AdvisoryLocks {
  readonly counters: AdvisoryLockCounters = { granted: 0, expired: 0, denied: 0 };
  readonly #runtime: Runtime;
  readonly #limits: AdvisoryLockLimits;
  readonly #leases: Deadlines;
  readonly #waits: Deadlines;
  /** By token. */
  readonly #holding = new Map<number, Holding>();
  /** The oldest first. */
  readonly #waiting: WaitingRequest[] = [];

  constructor(runtime: Runtime, limits: Partial<AdvisoryLockLimits> = {}) {
    this.#runtime = runtime;
    this.#limits = { ...DEFAULT_LOCK_LIMITS, ...limits };
    this.#leases = new Deadlines(runtime, this.#limits.leaseMs);
    this.#waits = new Deadlines(runtime, this.#limits.waitMs);
  }

  /** How many transactions wait. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** How many locks are held. */
  get held(): number {
    return this.#holding.size;
  }

  /**
   * Resolves with whether the transaction got the lock; never rejects. It renews a lock with the same token
   * and keys, and replaces any other lock or request with that token.
   */
  take(request: AdvisoryLockRequest): Promise<boolean> {
    const holding = this.#holding.get(request.token);
    if (holding !== undefined && hasSameKeys(holding.request, request)) {
      this.#leases.cancel(holding.lease);
      this.#hold(request);
      return Promise.resolve(true);
    }
    this.#forget(request.token);
    return new Promise((resolve) => {
      if (this.waiting + this.held < this.#limits.requestsMax) this.#enqueue(request, resolve);
      else this.#deny(resolve);
      this.#grant();
    });
  }

  /** Releases the lock: the transaction has committed, or has given up. */
  end(token: number): void {
    if (this.#forget(token)) this.#grant();
  }

  #enqueue(request: AdvisoryLockRequest, respond: WaitingRequest["respond"]): void {
    const deadline = this.#waits.add(() => {
      this.#waiting.splice(this.#waiting.indexOf(waiting), 1);
      this.#deny(respond);
      this.#grant();
    });
    const overtakenUntil = this.#runtime.now() + this.#limits.overtakenMs;
    const waiting: WaitingRequest = { request, deadline, overtakenUntil, respond };
    const at = this.#waiting.findIndex((other) => isOlder(request, other.request));
    this.#waiting.splice(at < 0 ? this.#waiting.length : at, 0, waiting);
  }

  #deny(respond: WaitingRequest["respond"]): void {
    this.counters.denied++;
    respond(false);
  }

  /** @returns whether there was anything to remove */
  #forget(token: number): boolean {
    const holding = this.#holding.get(token);
    if (holding !== undefined) this.#leases.cancel(holding.lease);
    const at = this.#waiting.findIndex(({ request }) => request.token === token);
    if (at >= 0) {
      const [{ deadline, respond }] = this.#waiting.splice(at, 1) as [WaitingRequest];
      this.#waits.cancel(deadline);
      this.#deny(respond);
    }
    return this.#holding.delete(token) || at >= 0;
  }

  /**
   * Grants a lock to each transaction whose keys are free, unless an older one has waited long enough to
   * block them.
   */
  #grant(): void {
    if (this.#waiting.length === 0) return;
    const now = this.#runtime.now();
    const taken = new AdvisoryLockTable();
    for (const { request } of this.#holding.values()) taken.add(request);
    for (const waiting of [...this.#waiting]) {
      const isFree = !taken.meets(waiting.request);
      if (isFree || waiting.overtakenUntil <= now) taken.add(waiting.request);
      if (isFree) this.#give(waiting);
    }
  }

  #give(waiting: WaitingRequest): void {
    const { request, deadline, respond } = waiting;
    this.#waiting.splice(this.#waiting.indexOf(waiting), 1);
    this.#waits.cancel(deadline);
    this.#hold(request);
    this.counters.granted++;
    respond(true);
  }

  #hold(request: AdvisoryLockRequest): void {
    const lease = this.#leases.add(() => {
      this.counters.expired++;
      this.#holding.delete(request.token);
      this.#grant();
    });
    this.#holding.set(request.token, { request, lease });
  }
}

function hasSameKeys(a: Footprint, b: Footprint): boolean {
  const areEqual = (x: readonly string[], y: readonly string[]): boolean =>
    x.length === y.length && x.every((key, i) => key === y[i]);
  return areEqual(a.written, b.written) && areEqual(a.read, b.read);
}

function isOlder(a: AdvisoryLockRequest, b: AdvisoryLockRequest): boolean {
  return a.since < b.since || (a.since === b.since && a.token < b.token);
}
