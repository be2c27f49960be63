/** Builds a `NodeStatus` from the parts of a node. */
import type { ClusterMember, ClusterNode } from "@khonsu/cluster";
import {
  DIRECTORY_GROUP,
  type DirectoryState,
  type GrowthReport,
  migrationsOf,
  type ReplicaComparison,
  shardsOf,
} from "@khonsu/cluster/internal";
import { UNITS_PER_MILLISECOND } from "@khonsu/cluster/time-format";
import type { NodeConfig } from "./config/schema.ts";
import type { GroupReport, NodeConsensus } from "./consensus/node-consensus.ts";
import type { Telemetry } from "./metrics/telemetry.ts";
import type {
  ClockStatus,
  HostedShardStatus,
  MemberStatus,
  NodeStatus,
  PlacementStatus,
  ShardStatusReport,
  ShardUsage,
} from "./node-status.ts";
import type { LinkStatus } from "./transport/node-transport.ts";
import { VERSION } from "./version.ts";

const JOINING: ReadonlySet<string> = new Set(["learner", "outsider"]);
/** The figures that a consensus may omit from its report. */
const IDLE_LOG = {
  trimmed: 0,
  checkpoint: 0,
  lag: 0,
  followers: [],
  queued: 0,
  inFlight: 0,
  fetching: null,
  fencedBecause: null,
} as const;

/** The parts that a status is built from. */
export interface StatusSources {
  readonly config: NodeConfig;
  readonly address: string;
  readonly startedAt: number;
  readonly appVersion?: string | undefined;
  readonly telemetry: Telemetry;
  readonly groups: NodeConsensus;
  /** Undefined until the node is open. */
  readonly member: ClusterMember | undefined;
  readonly comparison: ReplicaComparison | undefined;
  /** The last reason why a replica could not be opened, by group. */
  readonly openFailures: ReadonlyMap<number, unknown>;
  readonly links: readonly LinkStatus[];
  /** Additional reasons why the node does not serve, besides those that its parts report. */
  readonly problems: readonly string[];
  /** Besides those of the groups. */
  readonly warnings?: readonly string[];
}

/** The status's `ready`, without the measurements of memory and disk, which take most of its time. */
export function isReady(sources: StatusSources): boolean {
  return sources.problems.length === 0 && problemsOf(describeShards(sources), sources).length === 0;
}

export function describeNode(sources: StatusSources): NodeStatus {
  const { address, config, links, member, startedAt, telemetry } = sources;
  const now = Date.now();
  const state = member?.directory.state;
  const growth = member?.growth;
  const usages = usagesIn(growth);
  const shards = describeShards(sources).map((each) => ({ ...each, usage: usages.get(each.shard) ?? null }));
  const problems = [...sources.problems, ...problemsOf(shards, sources)];
  const fullBecause = member?.node.fullNodes.measure() ?? null;
  return {
    format: 1,
    node: config.node,
    cluster: config.cluster,
    clusterId: member?.record.current.cluster?.clusterId ?? "",
    version: VERSION,
    ...(sources.appVersion !== undefined && { appVersion: sources.appVersion }),
    address,
    startedAt,
    now,
    ready: problems.length === 0,
    problems,
    warnings: [
      ...(fullBecause === null ? [] : [`it is full: ${fullBecause}`]),
      ...(sources.groups.warnings ?? []),
      ...(sources.warnings ?? []),
    ],
    fullBecause,
    needsMajority: sources.groups.needsMajority,
    clock: describeClock(shards, now),
    placement: {
      shardCount: shards.length,
      replicationFactor: state?.replicas ?? 0,
      prefixSeparator: state?.delimiter ?? null,
      version: state?.version ?? 0,
      directoryReplicas: directoryReplicasOf(state),
      shift: state === undefined ? null : describeMigration(state),
      growth: growth === undefined ? null : { isAutomatic: growth.isAutomatic, bytesMax: growth.bytesMax },
    },
    members: describeMembers(config.node, state, links),
    shards,
    transactions: telemetry.meter.read(),
    storage: telemetry.storage(config.data),
    memory: telemetry.memory(),
  };
}

function describeMigration(state: DirectoryState): PlacementStatus["shift"] {
  const { isCancelled, inFlight } = migrationsOf(state);
  if (inFlight === undefined) return null;
  const { number, source, target } = inFlight;
  return { number, from: source, to: target, isCancelled };
}

function directoryReplicasOf(state: DirectoryState | undefined): readonly number[] {
  const replicas = state?.groups.get(DIRECTORY_GROUP)?.replicas ?? [];
  return replicas.map(({ node }) => node).sort((a, b) => a - b);
}

function describeClock(shards: readonly ShardStatusReport[], now: number): ClockStatus {
  const clocks = shards.flatMap(({ here }) => (here === null ? [] : [here.clock]));
  const highest = clocks.length === 0 ? undefined : Math.max(...clocks);
  return {
    timestamp: highest ?? 0,
    aheadMs: highest === undefined ? null : highest / UNITS_PER_MILLISECOND - now,
  };
}

function describeShards(sources: StatusSources): ShardStatusReport[] {
  const state = sources.member?.directory.state;
  return state === undefined ? [] : shardsOf(state).map((shard) => describeShard(shard, sources));
}

function describeShard(shard: number, sources: StatusSources): ShardStatusReport {
  const { groups, member } = sources;
  const log = groups.report(shard);
  const replica = member?.node.replicaOf(shard);
  const here = log === undefined || replica === undefined ? null : describeReplica(log, replica, sources);
  const replicas = member?.node.router.placement.replicasOf(shard) ?? [];
  const leader = log === undefined ? member?.leaders.leaderOf(shard) : log.leader;
  const keys = member?.node.router.placement.keys;
  const spans = keys?.spansOf(shard) ?? [];
  const keyShare = spans.reduce((sum, { from, to }) => sum + to - from, 0) / 2 ** 32;
  return {
    shard,
    keyShare,
    spans,
    edition: keys?.epochOf(shard) ?? 0,
    leader: leader ?? null,
    replicas,
    here,
  };
}

function usagesIn(growth: GrowthReport | undefined): ReadonlyMap<number, ShardUsage> {
  return new Map(
    growth?.usage.replicas.map(({ bytes, load, shard }) => [
      shard,
      { bytes, load, outlook: growth.plannedActions.get(shard) ?? null },
    ]),
  );
}

type Replica = NonNullable<ReturnType<ClusterNode["replicaOf"]>>;

function describeReplica(
  { leader: _, ...report }: GroupReport,
  { log, advisoryLocks: locks, fullBecause }: Replica,
  { comparison, member }: StatusSources,
): HostedShardStatus {
  const { machine, shard } = log;
  const stalled = member?.stalledMigration;
  return {
    ...IDLE_LOG,
    decided: report.applied,
    ...report,
    refusesData: fullBecause !== undefined,
    inDoubt: machine.preparedCount,
    turns: { waiting: locks.waiting, held: locks.held, ...locks.counters },
    clock: machine.clock,
    snapshotFloor: machine.versions.gcThreshold,
    comparison: comparison?.reportOf(shard) ?? { slices: 0, differing: [] },
    stalledMigration:
      stalled?.source === shard
        ? { to: stalled.target, stalledMs: stalled.stalledMs, cause: stalled.cause ?? null }
        : null,
  };
}

/** The reasons why the node does not serve, or serves only in part. */
function problemsOf(
  shards: readonly ShardStatusReport[],
  { config, groups, links, member, openFailures }: StatusSources,
): string[] {
  const problems: string[] = [];
  const linked = new Set(links.filter(({ state }) => state === "up").map(({ node }) => node));
  const isReached = (node: number): boolean => node === config.node || linked.has(node);
  if (member?.directory.state === undefined) problems.push("the node does not know its cluster yet");
  if (member?.isRetired) problems.push("the cluster has removed this node");
  if (groups.problem !== undefined) problems.push(groups.problem);
  for (const [group, error] of groups.fenced ?? [])
    problems.push(`group ${group} is fenced: ${error.message}`);
  const logs = [
    ["the directory", groups.report(DIRECTORY_GROUP)] as const,
    ...shards.map(({ here, shard }) => [`shard ${shard}`, here] as const),
  ];
  for (const [name, log] of logs) {
    if (log?.damagedAt == null) continue;
    problems.push(`the log of ${name} is damaged at entry ${log.damagedAt}, and no replica has repaired it`);
  }
  const closed = shards.filter(({ here, replicas }) => here === null && replicas.includes(config.node));
  if (closed.length > 0) problems.push(`no replica is open for ${list(closed)}`);
  // The record names the replicas also while the directory is not known.
  for (const { group } of member?.record.current.replicas ?? []) {
    const failure = groups.report(group) === undefined ? openFailures.get(group) : undefined;
    const name = group === DIRECTORY_GROUP ? "the directory" : `shard ${group}`;
    if (failure instanceof Error) problems.push(`${name} could not be opened: ${failure.message}`);
  }
  const open = shards.filter(({ here }) => here?.fencedBecause === null);
  // A replica that is added to a node that was ready does not take it out of service.
  const replaying = open.filter(({ here }) => here!.recovering && !JOINING.has(here!.role));
  if (replaying.length > 0) problems.push(`the log of ${list(replaying)} is still being replayed`);
  const awaited = member?.directory.state === undefined ? [] : member.awaitedGroups;
  const named = new Set([...closed, ...replaying]);
  const joining = shards.filter((each) => awaited.includes(each.shard) && !named.has(each));
  const names = [
    ...(joining.length > 0 ? [list(joining)] : []),
    ...(awaited.includes(DIRECTORY_GROUP) ? ["the directory"] : []),
  ];
  if (names.length > 0) problems.push(`it has yet to get its data and vote for ${names.join(" and ")}`);
  // A leader that is partitioned from its followers does not notice that on its own.
  const isLost = ({ replicas }: ShardStatusReport): boolean =>
    groups.needsMajority && 2 * replicas.filter(isReached).length <= replicas.length;
  const lost = open.filter(isLost);
  if (lost.length > 0) problems.push(`no majority of the replicas is reachable for ${list(lost)}`);
  const leaderless = open.filter((shard) => shard.leader === null && !lost.includes(shard));
  if (leaderless.length > 0) problems.push(`no leader is known for ${list(leaderless)}`);
  return problems;
}

function list(shards: readonly ShardStatusReport[]): string {
  return `${shards.length === 1 ? "shard" : "shards"} ${shards.map(({ shard }) => shard).join(", ")}`;
}

/** Describes the members of a cluster as one node sees them, with its link to each. */
function describeMembers(
  self: number,
  state: DirectoryState | undefined,
  links: readonly LinkStatus[],
): MemberStatus[] {
  const byNode = new Map(links.map((link) => [link.node, link]));
  return [...(state?.members.values() ?? [])].map((member) => {
    const { address, incarnation, node, weight, zone } = member;
    const link = byNode.get(node);
    return {
      node,
      address,
      zone: zone ?? null,
      weight,
      incarnation,
      state: member.state,
      link: node === self ? "self" : linkOf(link?.state),
      linkProtocol: link?.link?.protocol ?? null,
      linkError: link === undefined || link.state === "up" ? null : (link.lastError?.message ?? null),
      queuedBytes: link?.queuedBytes ?? 0,
    };
  });
}

function linkOf(state: LinkStatus["state"] | undefined): MemberStatus["link"] {
  return state === "up" ? "up" : state === "connecting" || state === "waiting" ? "connecting" : "down";
}
