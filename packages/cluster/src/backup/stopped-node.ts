/**
 * Reads the replicas of a stopped node without its cluster, to rescue their data. Transactions with
 * `consistency: "available"` read them, so each commit is seen entirely or not at all.
 */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { DirectoryLog } from "../directory/directory-log.ts";
import { decodeRecord } from "../directory/membership/node-record.ts";
import { keysOf } from "../directory/migration-changes.ts";
import { DIRECTORY_GROUP } from "../directory/state.ts";
import { ClusterError } from "../errors.ts";
import { ClusterNode } from "../node/cluster-node.ts";
import type { KeyLayout } from "../placement/key-layout.ts";
import { KeyMap } from "../placement/key-map.ts";
import { isNewer, shardsEver } from "../placement/live-key-map.ts";
import type { Placement } from "../placement/placement.ts";
import type { Consensus, LogApplication, ReplicaStart } from "../ports/consensus.ts";
import type { ClusterSession } from "../session/cluster-session.ts";
import { isReadIn, type Reached, rescueParts } from "../session/snapshots/rescue-parts.ts";
import { SERVING_VERSION } from "../shard/feature-versions.ts";
import { encodeCommand } from "../wire/command-codec.ts";

export interface StoppedNodeOptions {
  /** The text of the node's `RecordStore`. */
  readonly record: string;
  /** Applies the stored log of a group to `application`, and resolves after its last entry. */
  readonly replay: (group: number, application: LogApplication, how: ReplicaStart) => Promise<void>;
  readonly runtime: Runtime;
  /** Milliseconds since 1970. */
  readonly wallClock: () => number;
}

export interface StoppedNode {
  readonly node: number;
  /** Its scans skip the missing shards. Reading a key of such a shard fails with `KHONSU_UNAVAILABLE`. */
  readonly session: ClusterSession;
  readonly shards: readonly number[];
  /** The shards without a readable replica on this node; undefined if it does not know all shards. */
  readonly missingShards: readonly number[] | undefined;
  /** The errors of the logs that could not be read, by group. */
  readonly failures: ReadonlyMap<number, unknown>;
  close(): void;
}

/** @throws ClusterError `KHONSU_IDENTITY_CORRUPT` */
export async function openStoppedNode(options: StoppedNodeOptions): Promise<StoppedNode> {
  const { replay, runtime, wallClock } = options;
  const { cluster, founding, node: self, replicas } = decodeRecord(options.record);
  const placement = new LocalPlacement(self);
  if (founding !== undefined) placement.learn(keysOf(founding));
  const node = ClusterNode.start({
    self,
    placement,
    runtime,
    wallClock,
    transport: { ask: stopped },
    openConsensus: async (group, application, how) => {
      await replay(group, withoutPauses(application), how);
      // A shard serves reads only from `SERVING_VERSION` on. No further entry reaches this copy in memory, so
      // it can switch to that version without the other replicas (TX-38).
      application.apply(0, encodeCommand({ kind: "featureVersion", version: SERVING_VERSION }));
      return STOPPED;
    },
  });
  const failures = new Map<number, unknown>();
  const directory = new DirectoryLog((state) => placement.learn(keysOf(state)));
  for (const { group, incarnation } of replicas) {
    const how = {
      self: { node: self, incarnation },
      start: { kind: "restart" },
      cluster: cluster?.clusterId,
    } as const;
    const opening = group === DIRECTORY_GROUP ? replay(group, directory, how) : node.openReplica(group, how);
    await opening.catch((error: unknown) => failures.set(group, error));
  }
  const reached: Reached[] = [];
  for (const { log } of node.replicas) {
    const epoch = placement.keys?.epochOf(log.shard);
    // SH-23: a rescue can read a replica that is behind the layout.
    const rescue = { ids: [], epochMin: 0 };
    const request = { kind: "reach", since: 0 as CommitTimestamp, cut: [], epoch, rescue } as const;
    const response = await node.serve(log.shard, request);
    if (response.kind !== "reach") continue;
    placement.readable.add(log.shard);
    reached.push({ ...response.rescue!, shard: log.shard });
  }
  if (placement.keys !== undefined) {
    // Other replicas may have all keys of a shard that has none on this node.
    const found = rescueParts(new KeyMap(placement.keys), reached);
    for (const shard of placement.keys.shards) if (!isReadIn(found, shard)) placement.readable.add(shard);
  }
  return {
    node: self,
    session: node.session(),
    shards: placement.shardsOf({ low: "", high: undefined, isHighIncluded: false }),
    missingShards: placement.keys?.shards.filter((shard) => !placement.readable.has(shard)),
    failures,
    close: () => node.close(),
  };
}

/** A replay has no other work to serve, and a long pause would look like a log that cannot be applied. */
function withoutPauses(application: LogApplication): LogApplication {
  return {
    apply: (index, command) => application.apply(index, command),
    save: () => application.save(),
    savedBytes: () => application.savedBytes!(),
    restore: (checkpointData) => application.restore(checkpointData),
    restoreFrom: (pieces) => application.restoreFrom!(pieces),
  };
}

async function stopped(): Promise<never> {
  throw new ClusterError("KHONSU_UNAVAILABLE", "The node is stopped, and its data is read-only");
}

/** A log that accepts no more entries, so that the state does not change while it is read. */
const STOPPED: Consensus = {
  propose: stopped,
  readBarrier: stopped,
  status: () => ({ isLeader: false, leader: undefined, applied: 0 }),
};

/** The cluster's key map, restricted so that ranges map only to the readable shards. */
class ReadableKeys extends KeyMap {
  readonly #readable: ReadonlySet<number>;

  constructor(layout: KeyLayout, readable: ReadonlySet<number>) {
    super(layout);
    this.#readable = readable;
  }

  override shardsOf(range: KeyRange): readonly number[] {
    return super.shardsOf(range).filter((shard) => this.#readable.has(shard));
  }
}

class LocalPlacement implements Placement {
  readonly readable = new Set<number>();
  /** Undefined on a node that joined later and has no replica of the directory. It can still be scanned. */
  keys: ReadableKeys | undefined = undefined;
  readonly #self: number;

  constructor(self: number) {
    this.#self = self;
  }

  get shardCount(): number {
    return this.keys === undefined ? Math.max(-1, ...this.readable) + 1 : shardsEver(this.keys);
  }

  learn(layout: KeyLayout): void {
    if (this.keys === undefined || isNewer(layout, this.keys))
      this.keys = new ReadableKeys(layout, this.readable);
  }

  shardOf(key: string): number {
    if (this.keys !== undefined) return this.keys.shardOf(key);
    throw new ClusterError("KHONSU_UNAVAILABLE", "The node cannot map single keys to shards: use a scan");
  }

  shardsOf(range: KeyRange): readonly number[] {
    return this.keys?.shardsOf(range) ?? [...this.readable].sort((a, b) => a - b);
  }

  replicasOf(shard: number): readonly number[] {
    return this.readable.has(shard) ? [this.#self] : [];
  }
}
