/**
 * The report on a degraded cluster says which nodes are missing, what still works, and which further failures
 * it can survive.
 */
import { describe, expect, test } from "vitest";
import { RecentEvents, SLOT_MS } from "../../src/node/metrics/recent-events.ts";
import type { NodeStatus } from "../../src/node/node-status.ts";
import { digestOf } from "../../src/report/node-digest.ts";
import { trafficHistory } from "../../src/report/traffic-history.ts";
import { sampleReport, sampleStatuses } from "../page/sample-report.ts";
import { sampleStatus } from "../page/sample-status.ts";

describe("the verdict", () => {
  test("of a cluster that is healthy says how many nodes may fail", () => {
    expect(sampleReport(300).verdict).toEqual({
      level: "well",
      headline: "All 4 nodes are healthy",
      points: ["Any one node may fail."],
    });
  });

  test("names a dead node, the shards that continue, and the effect of a further failure", () => {
    const { nodes, shards, verdict } = sampleReport(300, { silent: [3] });
    expect(verdict).toEqual({
      level: "weakened",
      headline: "Node 3 is missing: all data can be read and written",
      points: [
        "Node 3 (127.0.0.1:50054, zone zone-c) does not answer node 1: ECONNREFUSED.",
        "All 16 shards continue with reads and writes.",
        "No further node may fail: without node 1, 2 or 4 up to 8 shards stop.",
      ],
    });
    expect(nodes.map(({ standing }) => standing)).toEqual(["ready", "ready", "silent", "ready"]);
    // The replicas of shards 0 to 3 are on nodes 1 2 3, 2 3 4, 3 4 1 and 4 1 2.
    expect(shards.slice(0, 4).map(({ spare, troubles }) => [spare, ...troubles])).toEqual([
      [0, "unreachable: 3"],
      [0, "unreachable: 3"],
      [0, "unreachable: 3"],
      [1],
    ]);
  });

  test("of a partitioned node does not report the others as dead", () => {
    const { shards, verdict } = sampleReport(300, { silent: [2, 3, 4] });
    expect(verdict.level).toBe("stopped");
    expect(verdict.headline).toBe("Nodes 2, 3 and 4 are missing: no shard can be read or written");
    expect(verdict.points).toContain(
      "Node 1 reaches no majority of the nodes. If nodes 2, 3 and 4 run, they are cut off from node 1 and may continue without it: check there.",
    );
    // Node 1 still believes that it leads some shards.
    expect(new Set(shards.map(({ leader }) => leader))).toEqual(new Set([null]));
  });

  test("a node that only others reach keeps its vote", () => {
    const { shards, verdict } = sampleReport(300, { silent: [3], reachedByOthers: [3] });
    expect(verdict.points[0]).toMatch(/Other nodes still reach it\.$/);
    for (const { replicas, spare, voting } of shards) {
      expect(voting).toEqual(replicas);
      // Nodes 1 and 3 cannot continue without the third replica.
      expect(spare).toBe(replicas.includes(1) && replicas.includes(3) ? 0 : 1);
    }
  });

  test("does not count on a replica that is replaying its log", () => {
    const change = (status: NodeStatus): NodeStatus => ({
      ...status,
      shards: status.shards.map(({ here, ...shard }) => ({
        ...shard,
        here: here && { ...here, recovering: status.node === 3 },
      })),
    });
    const { shards, verdict } = sampleReport(300, { change });
    expect(verdict.points).toEqual([
      "All 16 shards continue with reads and writes.",
      "Stop no other node while node 3 replays its log.",
    ]);
    expect(shards.slice(0, 4).map(({ spare }) => spare)).toEqual([0, 0, 0, 1]);
    expect(sampleReport(300, { change, silent: [4] }).verdict.points.at(-1)).toMatch(/^No further node may/);
  });

  test("needs only one replica of each shard if the logs are in etcd", () => {
    const change = (status: NodeStatus) => ({ ...status, needsMajority: false });
    expect(sampleReport(300, { change }).verdict.points).toEqual(["Any 2 nodes may fail."]);
    const { headline, points } = sampleReport(300, { change, silent: [2, 3] }).verdict;
    expect(headline).toBe("Nodes 2 and 3 are missing: all data can be read and written");
    expect(points.join()).not.toContain("majority");
  });

  test("reports a disk that is nearly full", () => {
    const { verdict } = sampleReport(300, {
      change: (status) =>
        status.node === 2 ? { ...status, storage: { ...status.storage, freeBytes: 2 ** 30 } } : status,
    });
    expect(verdict.level).toBe("weakened");
    expect(verdict.points).toContain("Node 2 has 1 % of its disk left.");
  });
});

test("shards without a leader, with a fenced or a lagging replica are reported as problems", () => {
  const { shards, verdict } = sampleReport(300, {
    change: (status) => ({
      ...status,
      shards: status.shards.map((report) => {
        const { here, shard } = report;
        if (here === null) return report;
        if (shard === 0) return { ...report, leader: null, here: { ...here, role: "candidate" as const } };
        if (shard === 4 && status.node === 2)
          return { ...report, here: { ...here, role: "fenced" as const, fencedBecause: "disk full" } };
        if (shard === 8 && status.node === 3)
          return { ...report, here: { ...here, applied: here.applied - 1005 } };
        return report;
      }),
    }),
  });
  expect(shards[0]).toMatchObject({ leader: null, spare: 1, troubles: ["no leader"] });
  expect(shards[4]).toMatchObject({ spare: 0, troubles: ["fenced on 2: disk full"] });
  expect(shards[8]).toMatchObject({ lag: 1005, troubles: ["a replica is far behind"] });
  expect(verdict.headline).toBe("1 of 16 shards cannot be read or written");
});

test("rates and curves are those of all nodes, and keep a dead node's past traffic", () => {
  const whole = sampleReport(300);
  const [status] = sampleStatuses(300);
  expect(whole.transactions.committed).toBe(4 * status!.transactions.committed);
  expect(whole.history).toHaveLength(60);
  let now = 10_000;
  const traffic = new RecentEvents(
    () => now,
    () => 1_000_000_000,
  );
  for (const milliseconds of [1, 1, 1, 100]) traffic.record(milliseconds);
  traffic.recordRefusal();
  now += SLOT_MS;
  const digest = { ...digestOf(sampleStatus(300), traffic.slots(), traffic.time()), startedAt: 999_990_000 };
  // Another node's clock is an hour ahead.
  const ahead = {
    ...digest,
    now: digest.now + 3_600_000,
    startedAt: digest.startedAt + 3_600_000,
    traffic: digest.traffic.map((slot) => ({ ...slot, at: slot.at + 3_600_000 })),
  };
  const { latencyMs, samples } = trafficHistory([digest, ahead], traffic.time());
  expect(samples.at(-1)).toMatchObject({ committedPerSecond: 4, refusedPerSecond: 1 });
  expect(latencyMs!.p50).toBeCloseTo(1, 0);
  expect(latencyMs!.max / 100).toBeCloseTo(1, 0);
});

test("slots older than two minutes are dropped", () => {
  let now = 0;
  const traffic = new RecentEvents(() => now);
  traffic.recordRefusal();
  for (let second = 0; second < 300; second++) {
    now += 1000;
    traffic.record(1);
  }
  const slots = traffic.slots();
  expect(slots.length).toBeLessThanOrEqual(60);
  expect(slots.reduce((sum, { refused }) => sum + refused, 0)).toBe(0);
});

test("a node whose clock differs from those of most others is named", () => {
  const withClocks = (offsets: Record<number, number>) =>
    sampleReport(0, { change: (status) => ({ ...status, now: status.now + (offsets[status.node] ?? 0) }) });
  expect(withClocks({ 2: 3000, 3: -3000 }).verdict).toEqual(withClocks({}).verdict);
  const { level, points } = withClocks({ 1: 86_400_000, 3: -300_000 }).verdict;
  expect(level).toBe("weakened");
  expect(points.filter((point) => point.includes("clock"))).toEqual([
    "Node 1 warns: its clock is 86,400 s ahead of the other nodes' clocks.",
    "Node 3 warns: its clock is 300 s behind the other nodes' clocks.",
  ]);
});
