/**
 * Combines the nodes' reports on each shard. The leader's report also covers the followers that did not
 * respond.
 */
import type { HostedShardStatus, NodeStatus } from "../node/node-status.ts";
import type { ShardReport } from "./cluster-report.ts";
import type { NodeDigest } from "./node-digest.ts";

interface Replica {
  readonly node: number;
  readonly here: HostedShardStatus;
}

interface Members extends Pick<ShardReport, "shard" | "replicas" | "voting"> {
  /** The pairs of voting nodes without a link, such as "1 and 2". */
  readonly linksDown: readonly string[];
}

/** A replica that lags by more entries than this is reported as a problem. */
const LAG_MAX = 1000;
/** The start of the trouble of a split or merge that makes no progress. The verdict adds the remedy. */
export const STALLED_MIGRATION = "key migration to shard";
/** The trouble of a shard of which too few replicas have room. */
export const REFUSES_DATA = "full: refuses new data";
/** The roles that vote. A candidate votes as well. */
const VOTING: ReadonlySet<string> = new Set(["leader", "follower", "candidate"]);

/**
 * @param placement the shards with their replicas, as the reporting node knows them
 * @param reached the nodes that respond, and those that one of them has a link to
 */
export function shardReports(
  placement: NodeStatus["shards"],
  digests: readonly NodeDigest[],
  reached: ReadonlySet<number>,
  needsMajority: boolean,
): readonly ShardReport[] {
  const responses = new Map<number, Replica[]>();
  for (const { node, shards } of digests) {
    for (const { shard, ...here } of shards) {
      responses.getOrInsert(shard, []).push({ node, here });
    }
  }
  const responding = new Map(digests.map(({ node, reaches }) => [node, new Set(reaches)]));
  const misses = (a: number, b: number) => responding.get(a)?.has(b) === false;
  return placement.map(({ leader, replicas, shard }) => {
    const reported = (responses.get(shard) ?? []).filter(({ node }) => replicas.includes(node));
    const isVoting = (node: number): boolean => {
      const here = reported.find((replica) => replica.node === node)?.here;
      // A node that only others reach is assumed to vote.
      if (here === undefined) return reached.has(node) && !responding.has(node);
      return VOTING.has(here.role) && !here.logStalled;
    };
    const quorum = needsMajority ? Math.floor(replicas.length / 2) + 1 : 1;
    const voting = replicas.filter(isVoting);
    const isDown = (a: number, b: number) => needsMajority && a < b && (misses(a, b) || misses(b, a));
    const linksDown = voting.flatMap((a) => voting.filter((b) => isDown(a, b)).map((b) => `${a} and ${b}`));
    return reportOf({ shard, replicas, voting, linksDown }, quorum, reported, leader);
  });
}

function reportOf(
  { shard, replicas, voting, linksDown }: Members,
  quorum: number,
  responses: readonly Replica[],
  assumedLeader: number | null,
): ShardReport {
  const isReplaying = (node: number) => responses.some((each) => each.node === node && each.here.recovering);
  const spareVotes = voting.length - quorum;
  // PX-23: a replica that is replaying cannot lead, and stops voting once it is too far behind.
  const replaying = spareVotes > 0 ? voting.filter(isReplaying) : [];
  // Without one end of each link that is down, all other nodes reach each other.
  const spare = spareVotes > 0 ? Math.max(0, spareVotes - replaying.length - linksDown.length) : spareVotes;
  const byApplied = [...responses].sort((a, b) => b.here.applied - a.here.applied);
  const leader = byApplied.find(({ here }) => here.role === "leader");
  const hasReported = responses.some(({ node }) => node === assumedLeader);
  const unreachedLeader =
    assumedLeader !== null && !hasReported && voting.includes(assumedLeader) ? assumedLeader : null;
  // A leader that has lost its majority may not have noticed it yet.
  const leads = spare < 0 ? null : (leader?.node ?? unreachedLeader);
  const applied = (leader ?? byApplied[0])?.here.applied ?? null;
  const lags = [
    ...responses.map(({ here }) => Math.max(here.lag, (applied ?? 0) - here.applied)),
    // If a replica does not respond, the leader knows only the last entry that it confirmed.
    ...(leader?.here.followers.filter(({ node }) => voting.includes(node)).map(({ lag }) => lag) ?? []),
  ];
  const lag = responses.length === 0 ? null : Math.max(0, ...lags);
  return {
    shard,
    leader: leads,
    replicas,
    voting,
    ...(replaying.length > 0 && { replaying }),
    ...(spareVotes > 0 && linksDown.length > 0 && { hasLinkDown: true }),
    ...(responses.some(({ here }) => here.logStalled) && { hasStalledLog: true }),
    spare,
    applied,
    lag,
    inDoubt: leader?.here.inDoubt ?? Math.max(0, ...responses.map(({ here }) => here.inDoubt)),
    troubles: [
      ...(leader?.here.refusesData === true ? [REFUSES_DATA] : []),
      ...troublesOf({ replicas, voting, spare, responses, leads, lag }),
      ...linksDown.map((pair) => `no link between ${pair}`),
    ],
  };
}

interface Findings {
  readonly replicas: readonly number[];
  readonly voting: readonly number[];
  readonly spare: number;
  readonly responses: readonly Replica[];
  readonly leads: number | null;
  readonly lag: number | null;
}

function troublesOf({ responses, lag, leads, replicas, spare, voting }: Findings): string[] {
  const troubles = spare < 0 ? ["no majority"] : leads === null ? ["no leader"] : [];
  for (const { node, here } of responses) {
    if (here.fencedBecause !== null) troubles.push(`fenced on ${node}: ${here.fencedBecause}`);
    else if (here.logStalled) troubles.push(`${node} cannot write its log`);
    else if (here.damagedAt != null) troubles.push(`the log on ${node} is damaged`);
    else if (here.fetching !== null) troubles.push(`${node} fetches a checkpoint${shareOf(here.fetching)}`);
    else if (!voting.includes(node)) troubles.push(`${node} does not vote yet`);
    else if (here.recovering) troubles.push(`${node} replays its log`);
    troubles.push(...leaderFindings(node, here));
  }
  const unreachable = replicas.filter(
    (node) => !voting.includes(node) && !responses.some((replica) => replica.node === node),
  );
  if (unreachable.length > 0) troubles.push(`unreachable: ${unreachable.join(" ")}`);
  if (lag !== null && lag > LAG_MAX) troubles.push("a replica is far behind");
  return troubles;
}

function leaderFindings(node: number, { comparison, stalledMigration }: HostedShardStatus): string[] {
  const findings = (comparison?.differing ?? []).map(
    (other) => `contents differ between ${node} and ${other}`,
  );
  if (stalledMigration) {
    const { cause, stalledMs, to } = stalledMigration;
    const stalled = `${STALLED_MIGRATION} ${to} without progress for ${Math.floor(stalledMs / 1000)} s`;
    findings.push(cause === null ? stalled : `${stalled}: ${cause}`);
  }
  return findings;
}

function shareOf({ received, size }: { readonly received: number; readonly size: number }): string {
  return size > 0 ? ` (${Math.floor((100 * received) / size)} %)` : "";
}
