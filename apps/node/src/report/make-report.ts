/**
 * Builds the cluster report from one node's status and the responses of the others. It is a pure function.
 */

import { Counts } from "../node/metrics/recent-events.ts";
import type { MemberStatus, NodeStatus } from "../node/node-status.ts";
import type {
  ClusterReport,
  FunctionReport,
  NodeReport,
  ShardReport,
  TrafficReport,
} from "./cluster-report.ts";
import type { NodeDigest, NodeResponse } from "./node-digest.ts";
import { shardReports } from "./shard-reports.ts";
import { tablesOf } from "./table-reports.ts";
import { trafficHistory } from "./traffic-history.ts";
import { verdictOf } from "./verdict.ts";

/** Far above the time that the nodes take to respond. */
const CLOCK_DIFFERENCE_MAX_MS = 30_000;

/**
 * @param status the status of the reporting node
 * @param responses the responses of all members, including that node
 * @param now the time by the clock of that node's traffic
 */
export function makeReport(
  status: NodeStatus,
  responses: readonly NodeResponse[],
  now = status.now,
): ClusterReport {
  const digests = responses.flatMap(({ digest }) => (digest === undefined ? [] : [digest]));
  const members = status.members.filter(({ state }) => state !== "gone");
  const reached = reachedBy(digests, members);
  const { needsMajority = true } = status;
  const shards = shardReports(status.shards, digests, reached, needsMajority);
  const dates = digests.flatMap(({ date }) => date ?? []).sort((a, b) => a - b);
  const medianDate = dates[(dates.length - 1) >> 1];
  const nodes = members.map((member) => {
    const response = responses.find(({ node }) => node === member.node);
    return nodeReport(member, response, shards, clockWarnings(response?.digest?.date, medianDate));
  });
  // The charts include a node's traffic from before it stopped responding.
  const past = responses.flatMap(({ digest, last }) => digest ?? last ?? []);
  const { latencyMs, samples } = trafficHistory(past, now);
  const { directoryReplicas, prefixSeparator, version } = status.placement;
  const functions = functionReports(digests);
  return {
    format: 1,
    cluster: status.cluster,
    clusterId: status.clusterId,
    seenBy: status.node,
    version: status.version,
    now,
    verdict: verdictOf({ seenBy: status.node, nodes, shards, directoryReplicas, reached, needsMajority }),
    nodes,
    shards,
    ...tablesOf(digests, shards),
    ...(functions.length > 0 && { functions }),
    transactions: { ...trafficOf(digests), latencyMs },
    history: samples,
    clockAheadMs: status.clock.aheadMs,
    placementVersion: version,
    prefixSeparator,
  };
}

function reachedBy(digests: readonly NodeDigest[], members: readonly MemberStatus[]): ReadonlySet<number> {
  const reached = new Set(digests.flatMap(({ node, reaches }) => [node, ...reaches]));
  return new Set(members.map(({ node }) => node).filter((node) => reached.has(node)));
}

function nodeReport(
  { address, link, linkError, node, queuedBytes, state, weight, zone }: MemberStatus,
  response: NodeResponse | undefined,
  shards: readonly ShardReport[],
  warnings: readonly string[],
): NodeReport {
  const digest = response?.digest;
  const why = link === "up" || link === "self" ? response?.problem : (linkError ?? response?.problem);
  return {
    node,
    address,
    zone,
    weight,
    state,
    standing: readinessOf(response),
    problems: digest?.problems ?? (why === undefined ? [] : [causeOf(why)]),
    warnings: [...(digest?.warnings ?? []), ...warnings],
    version: digest?.version ?? null,
    ...(digest?.appVersion !== undefined && { appVersion: digest.appVersion }),
    upMs: digest === undefined ? null : digest.now - digest.startedAt,
    leads: shards.filter(({ leader }) => leader === node).length,
    replicas: shards.filter(({ replicas }) => replicas.includes(node)).length,
    inDoubt: digest?.shards.reduce((sum, { inDoubt }) => sum + inDoubt, 0) ?? null,
    committedPerSecond: digest?.transactions.committedPerSecond ?? null,
    latencyMs: digest?.transactions.latencyMs ?? null,
    memory: digest?.memory ?? null,
    storage: digest?.storage ?? null,
    queuedBytes,
  };
}

/** Compares a node's clock with the median. Of two nodes, the one that is ahead is named. */
function clockWarnings(own: number | undefined, median: number | undefined): string[] {
  const aheadMs = own === undefined ? 0 : own - median!;
  if (Math.abs(aheadMs) <= CLOCK_DIFFERENCE_MAX_MS) return [];
  const seconds = Math.round(Math.abs(aheadMs) / 1000).toLocaleString("en-US");
  return [`its clock is ${seconds} s ${aheadMs > 0 ? "ahead of" : "behind"} the other nodes' clocks`];
}

/** The reason for a broken link, without the node and its address. The report shows these next to it. */
function causeOf(problem: string): string {
  return problem.replace(/^Cannot reach node \d+ at \S+: /, "").replace(/^\[\w+\] /, "");
}

function readinessOf(response: NodeResponse | undefined): NodeReport["standing"] {
  if (response?.digest !== undefined) return response.digest.ready ? "ready" : "not ready";
  return "silent";
}

function trafficOf(digests: readonly NodeDigest[]): Omit<TrafficReport, "latencyMs"> {
  const refused: Record<string, number> = {};
  const total = { committed: 0, readOnly: 0, committedPerSecond: 0 };
  for (const { transactions } of digests) {
    total.committed += transactions.committed;
    total.readOnly += transactions.readOnly;
    total.committedPerSecond += transactions.committedPerSecond;
    for (const [kind, count] of Object.entries(transactions.refused))
      refused[kind] = (refused[kind] ?? 0) + count;
  }
  return { ...total, refused };
}

/** Adds up the calls of each function over all nodes. */
function functionReports(digests: readonly NodeDigest[]): FunctionReport[] {
  const all = digests.flatMap(({ functions = [] }) => functions);
  const reports = Array.from(
    Map.groupBy(all, ({ name }) => name),
    ([name, parts]) => {
      const total = { calls: 0, appErrors: 0, failures: 0, callsPerSecond: 0 };
      const counts = new Counts();
      for (const part of parts) {
        for (const field of Object.keys(total) as (keyof typeof total)[]) total[field] += part[field];
        for (const [bucket, count] of part.latency) counts.addToBucket(bucket, count);
      }
      const subscriptionRuns = parts.reduce((sum, part) => sum + part.subscriptionRuns, 0);
      return {
        name,
        ...total,
        ...(subscriptionRuns > 0 && { subscriptionRuns }),
        latencyMs: counts.quantiles(),
      };
    },
  );
  return reports.sort((a, b) => (a.name < b.name ? -1 : 1));
}
