/**
 * The advisory lock of one `transact` call. After a conflict it requests a lock on all keys that its last
 * attempt touched, and reruns the body once the lock is granted. One leader grants the locks for all shards,
 * so that a transaction never holds one lock while it waits for another. If no lock is granted, the next
 * attempt starts anyway (TX-33).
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

/** The time between renewals. Nodes of earlier releases grant leases of only 250 ms. */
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
  #cancelRenewal: (() => void) | undefined = undefined;

  constructor(host: SessionHost) {
    this.#host = host;
    this.#token = host.randomId();
    this.#since = host.clock.next();
  }

  /** Resolves with the last response, if there is one. Never rejects. */
  async take(
    footprint: Footprint,
    prefetch?: AdvisoryLockRequest["prefetch"],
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
      const response = await this.#acquire(request, prefetch);
      const isGranted = response?.isGranted;
      if (isGranted) this.#scheduleRenewal(request, runtime.now() + HOLD_MAX_MS);
      const wasQueued = isGranted === false && runtime.now() - sentAt >= QUEUED_MS;
      if (!wasQueued || runtime.now() >= deadline) return response;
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
    this.#release();
  }

  #scheduleRenewal(request: AdvisoryLockRequest, until: number): void {
    const { runtime } = this.#host;
    if (this.#request !== request || runtime.now() >= until) return;
    this.#cancelRenewal = runtime.schedule(RENEW_MS, () => {
      void this.#acquire(request).then(
        (response) => response?.isGranted && this.#scheduleRenewal(request, until),
      );
    });
  }

  /** @returns undefined if there is no response, or if the lock is no longer wanted */
  async #acquire(
    request: AdvisoryLockRequest,
    prefetch?: AdvisoryLockRequest["prefetch"],
  ): Promise<LockResponse | undefined> {
    const response = await this.#send(prefetch === undefined ? request : { ...request, prefetch });
    // The release may have overtaken this request.
    if (response?.isGranted && this.#request === undefined) this.#release();
    return this.#request === request ? response : undefined;
  }

  #release(): void {
    void this.#send({ token: this.#token, since: this.#since, written: [], read: [] });
  }

  async #send(request: AdvisoryLockRequest): Promise<LockResponse | undefined> {
    try {
      const response = await this.#host.shards.ask(LOCK_SHARD, { kind: "turn", request });
      return response.kind === "turn" ? response : undefined;
    } catch {
      // If the cluster cannot be reached, the attempt itself fails with the reason.
      return undefined;
    }
  }
}
