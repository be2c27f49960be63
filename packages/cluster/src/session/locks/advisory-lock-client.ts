/**
 * The advisory lock of one `transact` call. After a conflict it requests a lock on all keys that its last
 * attempt touched, and reruns the body once the lock is granted. One leader grants the locks for all shards,
 * so that a transaction never holds one lock while it waits for another. If no lock is granted, the next
 * attempt starts anyway (TX-33). While that leader is missing, a shard of the transaction stands in (TX-65).
 */

import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Footprint } from "../../ports/advisory-lock-request.ts";
import {
  ADVISORY_LOCK_KEYS_MAX,
  type AdvisoryLockRequest,
  LOCK_SHARD,
} from "../../ports/advisory-lock-request.ts";
import type { LockResponse } from "../../ports/messages.ts";
import { DEFAULT_LOCK_LIMITS } from "../../replica/locks/advisory-locks.ts";
import type { SessionHost } from "../session-host.ts";
import { isLockShardDown, sendLockRequest, unlessLockShardIsDown } from "./lock-shard.ts";

/** The time between renewals. It is a fifth of a lease, so that a few may be late or lost. */
const RENEW_MS = 200;
/** A lock is renewed for at most this long, so that a body that hangs does not block its keys. */
const HOLD_MAX_MS = 5000;
/** How long a transaction stays in the queue before it runs without the lock. */
const QUEUE_MAX_MS = 30_000;
/**
 * A denial after this long means that the request timed out in the queue. An earlier one comes from a full
 * queue, or from a node that grants no locks.
 */
const QUEUED_MS = 0.9 * DEFAULT_LOCK_LIMITS.waitMs;

export class AdvisoryLockClient {
  readonly #host: SessionHost;
  readonly #token: number;
  readonly #since: CommitTimestamp;
  #isTokenUsed = false;
  /** The lock that the transaction holds or waits for. */
  #request: AdvisoryLockRequest | undefined = undefined;
  /** The shard that was asked last, and whether it has granted the lock. */
  #shard = LOCK_SHARD;
  #isHeld = false;
  #cancelRenewal: (() => void) | undefined = undefined;

  constructor(host: SessionHost) {
    this.#host = host;
    this.#token = host.randomId();
    this.#since = host.clock.next();
  }

  /**
   * Resolves with the last response, if there is one. Never rejects.
   * @param ownShard a shard that the transaction needs in any case
   */
  async take(
    footprint: Footprint,
    prefetch?: AdvisoryLockRequest["prefetch"],
    ownShard = LOCK_SHARD,
  ): Promise<LockResponse | undefined> {
    const written = footprint.written.slice(0, ADVISORY_LOCK_KEYS_MAX);
    const read = footprint.read.slice(0, ADVISORY_LOCK_KEYS_MAX - written.length);
    if (written.length + read.length === 0) return undefined;
    const { advisoryLocks, runtime } = this.#host;
    if (this.#request !== undefined) advisoryLocks.remove(this.#request);
    this.#cancelRenewal?.();
    const request = { token: this.#token, since: this.#since, written, read };
    this.#request = request;
    advisoryLocks.add(request);
    const deadline = runtime.now() + QUEUE_MAX_MS;
    // A repeated request keeps its position in the queue, which is ordered by `since`.
    for (;;) {
      const sentAt = runtime.now();
      const response = await this.#acquireAnywhere(request, ownShard, prefetch);
      if (response?.isGranted) this.#scheduleRenewal(request, runtime.now() + HOLD_MAX_MS);
      const isWanted = this.#request === request && runtime.now() < deadline;
      if (!isWanted || !this.#wasQueued(response, sentAt)) return response;
    }
  }

  /** Undefined after the first call. A clock may be set back, so no two ids may have the same random part. */
  tokenForId(): number | undefined {
    if (this.#isTokenUsed) return undefined;
    this.#isTokenUsed = true;
    return this.#token;
  }

  /** Releases the lock. */
  end(): void {
    if (this.#request === undefined) return;
    this.#host.advisoryLocks.remove(this.#request);
    this.#request = undefined;
    this.#cancelRenewal?.();
    this.#isHeld = false;
    this.#release(this.#shard);
  }

  #scheduleRenewal(request: AdvisoryLockRequest, until: number): void {
    const { runtime } = this.#host;
    if (this.#request !== request || runtime.now() >= until) return;
    this.#cancelRenewal = runtime.schedule(RENEW_MS, () => {
      void this.#acquire(this.#shard, request).then(
        (response) => response?.isGranted && this.#scheduleRenewal(request, until),
      );
    });
  }

  /** TX-65: asks the lock shard, or `ownShard` if that one grants no locks. */
  async #acquireAnywhere(
    request: AdvisoryLockRequest,
    ownShard: number,
    prefetch: AdvisoryLockRequest["prefetch"],
  ): Promise<LockResponse | undefined> {
    const host = this.#host;
    if (ownShard === LOCK_SHARD) return this.#acquire(LOCK_SHARD, request, prefetch);
    if (!isLockShardDown(host)) {
      const sentAt = host.runtime.now();
      const response = await unlessLockShardIsDown(host, this.#acquire(LOCK_SHARD, request, prefetch));
      if (response?.isGranted || this.#wasQueued(response, sentAt) || this.#request !== request)
        return response;
    }
    return this.#acquire(ownShard, request);
  }

  #wasQueued(response: LockResponse | undefined, sentAt: number): boolean {
    return response?.isGranted === false && this.#host.runtime.now() - sentAt >= QUEUED_MS;
  }

  /** @returns undefined if there is no response, or if the lock is no longer wanted */
  async #acquire(
    shard: number,
    request: AdvisoryLockRequest,
    prefetch?: AdvisoryLockRequest["prefetch"],
  ): Promise<LockResponse | undefined> {
    if (shard !== this.#shard) this.#releaseHeld();
    this.#shard = shard;
    const response = await sendLockRequest(
      this.#host,
      shard,
      prefetch === undefined ? request : { ...request, prefetch },
    );
    // The release may have overtaken this request, or the transaction has turned to another shard.
    if (response?.isGranted && (this.#request === undefined || shard !== this.#shard)) this.#release(shard);
    if (shard !== this.#shard || this.#request !== request) return undefined;
    this.#isHeld = response?.isGranted === true;
    return response;
  }

  #releaseHeld(): void {
    if (this.#isHeld) this.#release(this.#shard);
    this.#isHeld = false;
  }

  #release(shard: number): void {
    void sendLockRequest(this.#host, shard, {
      token: this.#token,
      since: this.#since,
      written: [],
      read: [],
    });
  }
}
