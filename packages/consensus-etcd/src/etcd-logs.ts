/**
 * The logs of a node's groups in one etcd cluster. They share the node's requests, watch and lease.
 * `EtcdLogs.open` is the `OpenConsensus` of a node.
 */

import type { Consensus, LogApplication, ReplicaStart } from "@khonsu/cluster";
import { pause } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import type { Change, Etcd, WatchedRange } from "./client/etcd.ts";
import { EtcdError } from "./errors.ts";
import { Compaction } from "./log/compaction.ts";
import { DEFAULT_LIMITS, EtcdLog, type LogLimits } from "./log/etcd-log.ts";
import { type KeyRange, Keys } from "./log/keys.ts";
import { dissolve } from "./log/membership.ts";
import { NodeLease } from "./log/node-lease.ts";
import { SharedRequests } from "./log/shared-requests.ts";
import { SpaceWatch } from "./log/space-watch.ts";

export interface EtcdLogsOptions {
  readonly etcd: Etcd;
  readonly runtime: Runtime;
  /** The prefix of all keys. Two clusters may share a prefix. Default: "khonsu". */
  readonly prefix?: string | undefined;
  /** How long a node that stops responding keeps its leadership, in seconds. Default 5. */
  readonly leaseSeconds?: number | undefined;
  /**
   * How long etcd retains old revisions, in milliseconds. This affects every user of the etcd cluster. 0
   * disables compaction by this node. Default 60,000.
   */
  readonly historyMs?: number | undefined;
  readonly limits?: Partial<LogLimits> | undefined;
  /** Called when a replica has stopped permanently, including when it was removed from its group. */
  readonly onStopped?: ((group: number, error: EtcdError) => void) | undefined;
  /** Called when etcd becomes full or has free space again, and when a warning is raised or cleared. */
  readonly onSpaceChange?: (() => void) | undefined;
}

const LEASE_SECONDS = 5;
const HISTORY_MS = 60_000;
const AGAIN_MS = 250;
/** How often groups are checked for a missing leader, in milliseconds. */
const CONSIDER_MS = 1000;

/** The resources shared by the groups of one cluster. */
interface Shared {
  readonly cluster: string;
  readonly keys: Keys;
  readonly requests: SharedRequests;
  readonly lease: NodeLease;
  readonly compaction: Compaction;
  readonly space: SpaceWatch;
}

export class EtcdLogs {
  readonly #options: EtcdLogsOptions;
  readonly #logs = new Map<number, EtcdLog>();
  readonly #closing = new AbortController();
  #shared: Shared | undefined = undefined;
  #failure: EtcdError | undefined = undefined;
  #compactionWarning: string | undefined = undefined;
  #cancelConsider: () => void = () => {};

  constructor(options: EtcdLogsOptions) {
    this.#options = options;
  }

  /** Why etcd cannot be used; undefined while it can. */
  get failure(): EtcdError | undefined {
    return this.#shared?.space.failure ?? this.#failure;
  }

  /** Conditions that will make etcd reject writes unless an operator intervenes. */
  get warnings(): readonly string[] {
    return [this.#shared?.space.warning, this.#compactionWarning].filter((text) => text !== undefined);
  }

  /** Opens a replica of `group`. The groups of one `EtcdLogs` belong to one cluster and one node. */
  async open(group: number, application: LogApplication, how: ReplicaStart): Promise<Consensus & EtcdLog> {
    const { etcd, limits, onStopped, runtime } = this.#options;
    const { keys, lease, requests } = this.#sharedBy(how.cluster ?? "");
    const given = Object.entries(limits ?? {}).filter(([, value]) => value !== undefined);
    try {
      const log = await EtcdLog.open({
        group,
        application,
        how,
        etcd,
        keys,
        requests,
        lease,
        runtime,
        limits: { ...DEFAULT_LIMITS, ...Object.fromEntries(given) },
        onStopped: (error) => onStopped?.(group, error),
      });
      if (this.#closing.signal.aborted) await log.close();
      this.#logs.set(group, log);
      this.#failure = undefined;
      // The watch may have reported changes before the replica was registered.
      log.refresh().catch(() => {});
      return log;
    } catch (error) {
      if (error instanceof EtcdError) this.#failure = error;
      throw error;
    }
  }

  get(group: number): EtcdLog | undefined {
    return this.#logs.get(group);
  }

  /** The groups that this node leads. */
  led(): number[] {
    return [...this.#logs].filter(([, log]) => log.status().isLeader).map(([group]) => group);
  }

  /** Closes the replica of `group`, if it is open. The log stays in etcd, for the other replicas. */
  async drop(group: number): Promise<void> {
    const log = this.#logs.get(group);
    this.#logs.delete(group);
    await log?.close();
  }

  /** Closes the replica of a group that has ended on all nodes, and deletes its log from etcd. */
  async dissolve(group: number): Promise<void> {
    await this.drop(group);
    if (this.#shared !== undefined) await dissolve(this.#options.etcd, this.#shared.keys, group);
  }

  /** Closes all replicas, and gives up the node's leadership. The etcd client stays open. */
  async close(): Promise<void> {
    this.#end();
    await Promise.all([...this.#logs.keys()].map((group) => this.drop(group)));
    await this.#shared?.lease.close();
  }

  /** Stops everything, as a crash would: the lease is left to expire. */
  abandon(): void {
    this.#end();
    this.#shared?.lease.abandon();
    for (const group of [...this.#logs.keys()]) void this.drop(group);
  }

  #end(): void {
    this.#closing.abort();
    this.#cancelConsider();
    this.#shared?.compaction.close();
    this.#shared?.space.close();
  }

  #sharedBy(cluster: string): Shared {
    if (this.#shared !== undefined) {
      if (this.#shared.cluster === cluster) return this.#shared;
      throw new EtcdError("KHONSU_INVALID_OPTION", "Cannot open the groups of two clusters at once");
    }
    const {
      etcd,
      historyMs = HISTORY_MS,
      leaseSeconds = LEASE_SECONDS,
      prefix = "khonsu",
      runtime,
    } = this.#options;
    const keys = new Keys(`${prefix}/${cluster}/`);
    const space = new SpaceWatch({ etcd, runtime, onChange: () => this.#options.onSpaceChange?.() });
    this.#shared = {
      space,
      cluster,
      keys,
      requests: new SharedRequests(etcd, (error) => space.onWrite(error)),
      lease: new NodeLease({ etcd, runtime, seconds: leaseSeconds, onRenewed: () => this.#consider() }),
      compaction: new Compaction({
        etcd,
        keys,
        runtime,
        everyMs: historyMs,
        onRound: (error) => this.#onCompaction(error),
      }),
    };
    void this.#watch(keys);
    this.#scheduleConsider();
    return this.#shared;
  }

  #onCompaction(error: unknown): void {
    const hadWarning = this.#compactionWarning !== undefined;
    this.#compactionWarning =
      error === undefined
        ? undefined
        : `etcd's history cannot be compacted, so it will fill the quota: ${messageOf(error)}`;
    if (hadWarning !== (error !== undefined) && !this.#closing.signal.aborted)
      this.#options.onSpaceChange?.();
  }

  /** Watches the changes of all groups. After an interruption it reads the changes it may have missed. */
  async #watch(keys: Keys): Promise<void> {
    const { etcd, runtime } = this.#options;
    const { signal } = this.#closing;
    const ranges = [watched(keys.allEntries, false), watched(keys.allRecords, true)];
    while (!signal.aborted) {
      try {
        for await (const changes of etcd.watch(ranges, signal)) {
          this.#failure = undefined;
          if (changes.length === 0) for (const log of this.#logs.values()) log.refresh().catch(() => {});
          else this.#tell(keys, changes);
        }
      } catch (error) {
        if (error instanceof EtcdError && !signal.aborted) this.#failure = error;
      }
      if (!signal.aborted) await pause(runtime, AGAIN_MS * runtime.random());
    }
  }

  #tell(keys: Keys, changes: readonly Change[]): void {
    for (const change of changes) {
      const named = keys.named(change.kv.key);
      if (named !== undefined) this.#logs.get(named.group)?.onChange(named, change);
    }
  }

  #consider(): void {
    for (const log of this.#logs.values()) log.consider();
  }

  #scheduleConsider(): void {
    this.#cancelConsider = this.#options.runtime.schedule(CONSIDER_MS, () => {
      this.#consider();
      this.#scheduleConsider();
    });
  }
}

function watched({ end, key }: KeyRange, withDeletions: boolean): WatchedRange {
  return { key, end, withDeletions };
}
