/**
 * Reports on the cluster of `sampleStatus`, built as a node builds them. Some of the nodes can be silent or
 * have another status.
 */

import { SLOT_MS, SLOTS, startOf, type TrafficSlot } from "../../src/node/metrics/recent-events.ts";
import type { NodeStatus } from "../../src/node/node-status.ts";
import type { ClusterReport } from "../../src/report/cluster-report.ts";
import { makeReport } from "../../src/report/make-report.ts";
import { digestOf } from "../../src/report/node-digest.ts";
import { sampleStatus } from "./sample-status.ts";

export interface SampleOptions {
  /** The node that builds the report. */
  readonly seenBy?: number;
  readonly silent?: readonly number[];
  /** The silent nodes that another node still reaches. */
  readonly reachedByOthers?: readonly number[];
  readonly change?: (status: NodeStatus) => NodeStatus;
}

export function sampleReport(second: number, options: SampleOptions = {}): ClusterReport {
  const { change = (status) => status, reachedByOthers = [], seenBy = 1, silent = [] } = options;
  const statuses = sampleStatuses(second, silent).map(change);
  const own = statuses.find(({ node }) => node === seenBy)!;
  const responses = own.members.map(({ node }) => {
    if (silent.includes(node)) return { node, problem: "no answer within 1000 ms" };
    const status = statuses.find((status) => status.node === node)!;
    const digest = digestOf(status, traffic(status.now));
    const reaches = node === seenBy ? digest.reaches : [...digest.reaches, ...reachedByOthers];
    const book = {
      name: "book",
      calls: 900,
      appErrors: 30,
      failures: node,
      callsPerSecond: 7,
      subscriptionRuns: 0,
    };
    const functions = [{ ...book, latency: [[44, 840]] as const }];
    return {
      node,
      digest: { ...digest, reaches, functions, appVersion: node < 4 ? "3f9c01d2" : "77ab5e10" },
    };
  });
  return makeReport(own, responses);
}

/** The status of each node in the sample. Silent nodes have no link and lead nothing. */
export function sampleStatuses(second: number, silent: readonly number[] = []): NodeStatus[] {
  const first = sampleStatus(second);
  return first.members.map(({ address, node }) => ({
    ...first,
    node,
    address,
    members: first.members.map((member) => {
      if (member.node === node) return { ...member, link: "self" as const };
      const isSilent = silent.includes(member.node);
      return {
        ...member,
        link: isSilent ? ("down" as const) : ("up" as const),
        linkError: isSilent ? "ECONNREFUSED" : null,
      };
    }),
    shards: first.shards.map((report) => {
      const isSilent = report.leader !== null && silent.includes(report.leader);
      const successor = report.replicas.find((replica) => !silent.includes(replica)) ?? null;
      const shard = { ...report, leader: isSilent ? successor : report.leader };
      if (!shard.replicas.includes(node)) return { ...shard, here: null };
      const applied = 100_000 + shard.shard * 1000 + second * 160;
      const role = shard.leader === node ? ("leader" as const) : ("follower" as const);
      const here = {
        ...first.shards[0]!.here!,
        role,
        applied,
        decided: applied,
        lag: 0,
        followers: [],
        inDoubt: 0,
      };
      return { ...shard, here };
    }),
  }));
}

function traffic(now: number): TrafficSlot[] {
  return Array.from({ length: SLOTS }, (_, index) => {
    const at = startOf(now) - (SLOTS - index) * SLOT_MS;
    const committed = Math.round(1200 + 300 * Math.sin(at / 14_000));
    return {
      at,
      committed,
      refused: 20 + (index % 7),
      latency: [
        [44, committed - 40],
        [50, 30],
        [54, 10],
      ],
    };
  });
}
