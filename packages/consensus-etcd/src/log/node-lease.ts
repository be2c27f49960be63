/**
 * The node's etcd lease, to which the leadership of its groups is attached. If the node stops responding,
 * etcd deletes the lease and other nodes take over. Leadership is only a hint about which replica should
 * receive requests (ET-9).
 */
import type { Runtime } from "@khonsu/core";
import type { Etcd } from "../client/etcd.ts";

export interface NodeLeaseOptions {
  readonly etcd: Etcd;
  readonly runtime: Runtime;
  readonly seconds: number;
  /** Called when the node has acquired a new lease. */
  readonly onRenewed: () => void;
}

/** How often a lease is renewed before it expires. */
const RENEWALS = 3;

export class NodeLease {
  readonly #options: NodeLeaseOptions;
  #id: bigint | undefined = undefined;
  /** According to the runtime's clock. */
  #heldUntil = 0;
  #cancel: () => void = () => {};
  #isClosed = false;

  constructor(options: NodeLeaseOptions) {
    this.#options = options;
    void this.#renew();
  }

  /** The lease; undefined while the node has none. */
  get id(): bigint | undefined {
    return this.#options.runtime.now() < this.#heldUntil ? this.#id : undefined;
  }

  /** Revokes the lease, so that other nodes can take over immediately. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel();
    const id = this.#id;
    this.#id = undefined;
    if (id !== undefined) await this.#options.etcd.revokeLease(id).catch(() => {});
  }

  /** Stops renewing, as a crash would. */
  abandon(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  async #renew(): Promise<void> {
    const { etcd, onRenewed, runtime, seconds } = this.#options;
    const begun = runtime.now();
    try {
      const left = this.#id === undefined ? 0 : await etcd.keepAlive(this.#id);
      if (left > 0) {
        this.#heldUntil = begun + left * 1000;
      } else if (!this.#isClosed) {
        this.#id = undefined;
        const id = await etcd.grantLease(seconds);
        if (this.#isClosed) await etcd.revokeLease(id);
        this.#id = id;
        this.#heldUntil = begun + seconds * 1000;
        if (!this.#isClosed) onRenewed();
      }
    } catch {
      // The next renewal retries, possibly at another etcd member.
    }
    if (this.#isClosed) return;
    this.#cancel = runtime.schedule((seconds * 1000) / RENEWALS / 2, () => void this.#renew());
  }
}
