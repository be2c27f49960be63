/**
 * The metrics that are read from a node's status. Values that go up and down are gauges, values that only
 * increase are counters. Three counters are also served under older names without `_total`.
 */
import type { HostedShardStatus, NodeStatus } from "../node-status.ts";

export interface Series {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
  readonly read: (status: NodeStatus) => readonly Sample[];
}

interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export const STATUS_GAUGES: readonly Series[] = [
  ofNode("khonsu_ready", "1 if the node serves.", ({ ready }) => (ready ? 1 : 0)),
  ofNode("khonsu_full", "1 if the node has no room for more data.", ({ fullBecause }) =>
    fullBecause ? 1 : 0,
  ),
  ofNode("khonsu_data_bytes", "Size of the data directory.", ({ storage }) => storage.usedBytes),
  ofNode(
    "khonsu_disk_free_bytes",
    "Free space of the data's file system.",
    ({ storage }) => storage.freeBytes,
  ),
  ofNode("khonsu_disk_size_bytes", "Size of the data's file system.", ({ storage }) => storage.sizeBytes),
  ofPeers("khonsu_peer_up", "1 if the link to the node is up.", ({ link }) => (link === "up" ? 1 : 0)),
  ofPeers("khonsu_peer_queued_bytes", "Bytes queued for the node.", ({ queuedBytes }) => queuedBytes),
  ofShards("leader", "1 if this node leads the shard.", ({ role }) => (role === "leader" ? 1 : 0)),
  ofShards("lag", "Entries that are decided and not applied here.", ({ lag }) => lag),
  ofShards("follower_lag", "On the leader: the lag of the slowest replica, in entries.", ({ followers }) =>
    Math.max(0, ...followers.map(({ lag }) => lag)),
  ),
  ofShards("in_doubt", "Transactions that are prepared and not decided.", ({ inDoubt }) => inDoubt),
  ofShards(
    "turns_waiting",
    "Transactions that wait for an advisory lock on contended keys.",
    ({ turns }) => turns.waiting,
  ),
  ofShards("queued", "Proposals that wait.", ({ queued }) => queued),
  ofShards("in_flight", "Entries that are accepted and not decided.", ({ inFlight }) => inFlight),
  ofShards("stopped", "1 if a fault has stopped the replica.", ({ fencedBecause }) =>
    fencedBecause === null ? 0 : 1,
  ),
  ofShards(
    "differing_replicas",
    "At the leader: replicas whose contents differ from its own.",
    ({ comparison }) => comparison?.differing.length ?? 0,
  ),
  ofShards(
    "migration_stalled",
    "At the leader: 1 if a key migration from the shard makes no progress.",
    ({ stalledMigration }) => (stalledMigration ? 1 : 0),
  ),
];

export const STATUS_COUNTERS: readonly Series[] = [
  ofShards("applied_total", "Log entries applied; the index of the last one.", ({ applied }) => applied),
  {
    name: "khonsu_shard_turns_total",
    help: "Advisory lock requests for contended keys since the replica was opened, by result: granted, expired, denied.",
    labelNames: ["shard", "result"],
    read: (status) =>
      hosted(status).flatMap(({ shard, here }) =>
        (["granted", "expired", "denied"] as const).map((result) => ({
          labels: { shard, result },
          value: here.turns[result],
        })),
      ),
  },
  ofShards(
    "compared_slices_total",
    "Slices of keys that this node has compared with another replica.",
    ({ comparison }) => comparison?.slices ?? 0,
  ),
];

/** A metric with one value, or none while it is unknown. */
function ofNode(name: string, help: string, of: (status: NodeStatus) => number | null): Series {
  return {
    name,
    help,
    labelNames: [],
    read: (status) => {
      const value = of(status);
      return value === null ? [] : [{ labels: {}, value }];
    },
  };
}

/** A metric with one value for each other node. */
function ofPeers(name: string, help: string, of: (member: NodeStatus["members"][number]) => number): Series {
  return {
    name,
    help,
    labelNames: ["peer"],
    read: ({ members }) =>
      members
        .filter(({ link }) => link !== "self")
        .map((member) => ({ labels: { peer: String(member.node) }, value: of(member) })),
  };
}

/** A metric with one value for each replica on this node. */
function ofShards(name: string, help: string, of: (here: HostedShardStatus) => number): Series {
  return {
    name: `khonsu_shard_${name}`,
    help,
    labelNames: ["shard"],
    read: (status) => hosted(status).map(({ shard, here }) => ({ labels: { shard }, value: of(here) })),
  };
}

function hosted({ shards }: NodeStatus): { readonly shard: string; readonly here: HostedShardStatus }[] {
  return shards.flatMap(({ here, shard }) => (here === null ? [] : [{ shard: String(shard), here }]));
}
