/**
 * A group's leader is the replica named in the group's record in etcd, as long as its node keeps its lease.
 * Every replica can append and read, so a wrong leader only costs time (ET-9).
 */
import type { ReplicaIdentity } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { compareModified, type Etcd, put, rangeOf, readBy } from "../client/etcd.ts";
import { EtcdError } from "../errors.ts";
import type { KeyValue } from "../gen/etcdserverpb/rpc_pb.ts";
import { decodeJson, encodeJson } from "./json.ts";
import type { Keys } from "./keys.ts";
import type { NodeLease } from "./node-lease.ts";

export interface LeadershipOptions {
  readonly group: number;
  readonly self: ReplicaIdentity;
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly lease: NodeLease;
  readonly runtime: Runtime;
  /** The replicas that may lead, in order of preference for a group without a leader. */
  readonly candidates: () => readonly ReplicaIdentity[];
}

interface Leader {
  readonly node: number;
  readonly lease: bigint;
  readonly revision: bigint;
}

/** How long each candidate waits for the one before it, in milliseconds. */
const PRECEDENCE_MS = 150;
/** How long another replica may take to accept leadership, in milliseconds. */
const HAND_OVER_MS = 2000;

export class EtcdLeadership {
  readonly #options: LeadershipOptions;
  #leader: Leader | undefined = undefined;
  /** The etcd revision at which the leader above was observed. */
  #revision = 0n;
  #isClaiming = false;
  #isClosed = false;
  /** Called whenever the leader changes. */
  readonly #listeners = new Set<() => void>();

  constructor(options: LeadershipOptions) {
    this.#options = options;
  }

  /** The leader's node; undefined if there is none. */
  get leader(): number | undefined {
    const { self } = this.#options;
    // The record names this node, but under another lease: the node has not accepted leadership yet.
    if (this.#leader?.node === self.node && !this.isLeader) return undefined;
    return this.#leader?.node;
  }

  get isLeader(): boolean {
    const { lease, self } = this.#options;
    return this.#leader?.node === self.node && this.#leader.lease === lease.id && !this.#isClosed;
  }

  /** Processes the leader record from etcd; undefined if there is none. */
  learn(record: KeyValue | undefined, revision = record?.modRevision ?? 0n): void {
    if (revision < this.#revision) return;
    this.#revision = revision;
    this.#leader =
      record === undefined
        ? undefined
        : {
            node: decodeJson<{ node: number }>("leader", record.value).node,
            lease: record.lease,
            revision: record.modRevision,
          };
    for (const listener of this.#listeners) listener();
    this.consider();
  }

  /** Takes over if the group has no leader, or if this replica was named leader and has not accepted yet. */
  consider(): void {
    const { candidates, lease, runtime, self } = this.#options;
    if (this.#isClaiming || this.#isClosed || lease.id === undefined || this.isLeader) return;
    const rank = candidates().findIndex(({ node }) => node === self.node);
    const isNamed = this.#leader?.node === self.node;
    if (rank < 0 || (this.#leader !== undefined && !isNamed)) return;
    this.#isClaiming = true;
    runtime.schedule(isNamed ? 0 : rank * PRECEDENCE_MS, () => {
      this.#claim()
        .catch(() => {})
        .finally(() => {
          this.#isClaiming = false;
        });
    });
  }

  /**
   * Transfers leadership to `to`. This replica writes the other node into the record, still under its own
   * lease. The other replica accepts by rewriting the record under its lease. Rejects if it does not in time.
   */
  async handOver(to: ReplicaIdentity): Promise<void> {
    if (!this.isLeader)
      throw new EtcdError("KHONSU_NOT_LEADER", "Cannot transfer leadership: this replica is not the leader");
    await this.#write(to.node);
    const { runtime } = this.#options;
    await new Promise<void>((resolve, reject) => {
      const end = (): void => {
        cancel();
        this.#listeners.delete(check);
      };
      const check = (): void => {
        if (this.#leader?.node !== to.node || this.#leader.lease === this.#options.lease.id) return;
        end();
        resolve();
      };
      const cancel = runtime.schedule(HAND_OVER_MS, () => {
        end();
        // No other replica may claim a group whose record names a replica, so this one resumes leadership.
        if (this.#leader?.lease === this.#options.lease.id)
          this.#write(this.#options.self.node).catch(() => {});
        const message = `Node ${to.node} has not taken over in time`;
        reject(new EtcdError("KHONSU_TRANSFER_TARGET_BEHIND", message));
      });
      this.#listeners.add(check);
      check();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#listeners.clear();
  }

  async #claim(): Promise<void> {
    const { self } = this.#options;
    if (this.#isClosed || (this.#leader !== undefined && this.#leader.node !== self.node)) return;
    await this.#write(self.node);
  }

  /** Writes the leader record unless it has changed meanwhile. Refreshes the cached record in either case. */
  async #write(node: number): Promise<void> {
    const { etcd, group, keys, lease } = this.#options;
    // Without a lease the record would outlive this node.
    if (lease.id === undefined) throw new EtcdError("KHONSU_NOT_LEADER", "This node has lost its lease");
    const key = keys.record(group, "leader");
    const read = rangeOf({ key });
    const response = await etcd.txn({
      compare: [compareModified(key, this.#leader?.revision ?? 0n)],
      success: [put(key, encodeJson({ node }), lease.id), read],
      failure: [read],
    });
    this.learn(readBy(response, response.succeeded ? 1 : 0)[0], response.header?.revision);
  }
}
