import { expect, test } from "vitest";
import { NO_SLOT } from "../src/log/slot.ts";
import type { Configuration } from "../src/membership/configuration.ts";
import type { Envelope } from "../src/message.ts";
import { Random } from "../src/random.ts";
import { type ReplicaId, replicaId } from "../src/replica-id.ts";
import { Cluster, propose } from "./cluster.ts";

/** Four election timeouts of ten ticks. */
const BOUND_TICKS = 40;

const idsOf = (size: number): ReplicaId[] => Array.from({ length: size }, (_, i) => replicaId(i + 1));

function found(size: number): Cluster {
  const cluster = new Cluster();
  const configuration: Configuration = {
    voters: idsOf(size),
    learners: [],
    retired: [],
    quorums: "majority",
  };
  cluster.found(configuration);
  return cluster;
}

function linksOf(size: number): [number, number][] {
  const nodes = Array.from({ length: size }, (_, i) => i + 1);
  return nodes.flatMap((a) => nodes.filter((b) => b > a).map((b): [number, number] => [a, b]));
}

/** Keeps only the links whose bit is set. */
function cut(cluster: Cluster, size: number, graph: number): number[] {
  const degree = new Array<number>(size + 1).fill(1);
  linksOf(size).forEach(([a, b], i) => {
    if ((graph & (1 << i)) !== 0) {
      degree[a]!++;
      degree[b]!++;
    } else {
      cluster.cut.add(`${a}>${b}`);
      cluster.cut.add(`${b}>${a}`);
    }
  });
  return degree;
}

/** Whether the leader can decide, shown by deciding a command now. */
function serves(cluster: Cluster, sequence: number): boolean {
  for (const { id } of cluster.leaders) propose(cluster, id, 100 + id, sequence, `${id}/${sequence}`);
  cluster.tick(1);
  return cluster.leaders.some(({ applied, id }) =>
    applied.some(({ command }) => command === `${id}/${sequence}`),
  );
}

function check(size: number, graph: number, first: ReplicaId): void {
  const cluster = found(size);
  cluster.step(first, { kind: "tick", ticks: 1 });
  cluster.tickUntil(() => cluster.leaders.length === 1);
  const degree = cut(cluster, size, graph);
  if (!degree.some((reached) => reached > size / 2)) return;
  let ticks = 0;
  while (!serves(cluster, ++ticks))
    expect(ticks, `graph ${graph} of ${size}`).toBeLessThanOrEqual(BOUND_TICKS);
  cluster.tick(BOUND_TICKS);
  const settled = cluster.leaders.map(({ replica }) => replica.status().ballot);
  cluster.tick(3 * BOUND_TICKS);
  const later = cluster.leaders.map(({ replica }) => replica.status().ballot);
  expect(later, `graph ${graph} of ${size}: the leader changed though nothing else did`).toEqual(settled);
  expect(serves(cluster, 1000), `graph ${graph} of ${size}`).toBe(true);
  cluster.agreed();
}

test("PX-16 in every four-node network where some replica reaches a quorum, a stable leader serves within four election timeouts", () => {
  for (let graph = 0; graph < 1 << linksOf(4).length; graph++) check(4, graph, replicaId(1));
});

test("PX-16 the same holds in random five-node networks", () => {
  const random = new Random(5);
  for (let i = 0; i < 60; i++) check(5, random.below(1 << linksOf(5).length), replicaId(1 + random.below(5)));
});

test("PX-16 a sole voter becomes and stays the leader although each write outlasts an election timeout", () => {
  const cluster = found(1);
  const self = replicaId(1);
  const slowWrite = () => {
    cluster.stalled.add(self);
    cluster.tick(BOUND_TICKS);
    cluster.stalled.clear();
    cluster.tick(1);
  };
  slowWrite();
  slowWrite();
  expect(cluster.leaders).toHaveLength(1);
  const { ballot } = cluster.node(self).replica.status();
  cluster.stalled.add(self);
  propose(cluster, self, 1, 1, "slow");
  slowWrite();
  expect(cluster.node(self).replica.status().ballot).toEqual(ballot);
  expect(cluster.node(self).applied).toHaveLength(1);
});

test("PX-16 when all voters are up and there is no leader, one is elected as soon as all have reported that", () => {
  const cluster = found(3);
  // Half an election timeout until the first round begins, and responses that arrive within a tick.
  cluster.tick(5 + 2);
  expect(cluster.leaders).toHaveLength(1);
});

test("PX-16 the replica with the highest priority that can lead wins the first election, and the next", () => {
  const cluster = new Cluster();
  const voters = idsOf(5);
  const configuration: Configuration = { voters, learners: [], retired: [], quorums: "majority" };
  const priorities = [1, 4, 2, 5, 3];
  voters.forEach((id, i) => {
    cluster.add(id, { kind: "found", configuration }, { priority: priorities[i]! });
  });
  const leads = (node: number) => () =>
    cluster.leaders.length === 1 && cluster.leaders[0]!.id === replicaId(node);
  expect(cluster.tickUntil(leads(4), BOUND_TICKS)).toBeLessThanOrEqual(BOUND_TICKS);
  cluster.tick(10);
  cluster.crash(replicaId(4));
  expect(cluster.tickUntil(leads(2), BOUND_TICKS)).toBeLessThanOrEqual(BOUND_TICKS);
});

test("PX-2 a candidate sends no prepare before its ballot is durable, and never reuses a durable ballot", () => {
  const cluster = found(3);
  cluster.tickUntil(() => cluster.leaders.length === 1);
  const candidate = idsOf(3).find((id) => id !== cluster.leaders[0]!.id)!;
  const campaign = () => {
    const { promised: ballot } = cluster.node(candidate).replica.status();
    const message = { kind: "takeOver", ballot, through: NO_SLOT } as const;
    cluster.step(candidate, { kind: "received", from: cluster.leaders[0]!.id, to: candidate, message });
    return cluster.node(candidate).replica.status().ballot;
  };
  const requested = () => cluster.network.filter(({ message }) => message.kind === "prepare").length;
  const again = () => {
    cluster.crash(candidate);
    cluster.restart(candidate);
  };
  const first = campaign();
  expect(requested()).toBe(0);
  again();
  // The ballot was never durable and no other replica has seen it, so it may be used again.
  expect(campaign()).toEqual(first);
  cluster.flush(candidate);
  expect(requested()).toBe(2);
  again();
  expect(campaign().round).toBeGreaterThan(first.round);
});

test("PX-16 a voter that returns with an empty disk and no configuration does not prevent an election", () => {
  const cluster = found(3);
  cluster.tickUntil(() => cluster.leaders.length === 1);
  const leader = cluster.leaders[0]!.id;
  const [lost] = idsOf(3).filter((id) => id !== leader);
  // The driver breaks its contract and reuses the former identity. The replica may not vote, and finds out
  // too late.
  cluster.add(lost!, { kind: "join" });
  cluster.tickUntil(() => cluster.node(lost!).replica.status().leader === leader);
  cluster.crash(leader);
  cluster.tick(5);
  cluster.restart(leader);
  expect(cluster.tickUntil(() => cluster.leaders.length === 1, BOUND_TICKS)).toBeLessThanOrEqual(BOUND_TICKS);
});

test("PX-16 while the leader is heard, only it polls: one ping and one pong per follower and round", () => {
  const cluster = found(3);
  cluster.tickUntil(() => cluster.leaders.length === 1);
  // Two rounds, after which the voters that polled before only listen.
  cluster.tick(10);
  const requested = new Map<ReplicaId, number>();
  const step = cluster.step.bind(cluster);
  cluster.step = (id, input) => {
    if (input.kind === "received" && input.message.kind === "ping")
      requested.set(input.from, (requested.get(input.from) ?? 0) + 1);
    return step(id, input);
  };
  cluster.tick(50);
  expect([...requested]).toEqual([[cluster.leaders[0]!.id, 2 * 10]]);
});

test("PX-16 after the leader crashes, a new one is elected in little more than an election timeout", () => {
  for (let seed = 0; seed < 100; seed++) {
    const cluster = new Cluster();
    const voters = idsOf(3);
    const configuration: Configuration = { voters, learners: [], retired: [], quorums: "majority" };
    voters.forEach((id, i) => {
      cluster.add(id, { kind: "found", configuration }, { seed: 31 * seed + 7 * i });
    });
    cluster.tickUntil(() => cluster.leaders.length === 1);
    cluster.tick(20 + (seed % 10));
    cluster.crash(cluster.leaders[0]!.id);
    const ticks = cluster.tickUntil(() => cluster.leaders.length === 1);
    expect(ticks, `seed ${seed}`).toBeLessThanOrEqual(12);
  }
});

test("PX-16 a leader that is partitioned after one very late response resigns nearly as soon as any other", () => {
  const roundTicks = 5;
  const roundsUntilResigned = (roundsLate: number): number => {
    const cluster = found(3);
    cluster.tickUntil(() => cluster.leaders.length === 1);
    const { id } = cluster.leaders[0]!;
    const responses: Envelope[] = [];
    cluster.onDeliver = (envelope) => {
      if (envelope.to === id && envelope.message.kind === "pong") responses.push(envelope);
    };
    cluster.tickUntil(() => responses.length > 0);
    const [response] = responses;
    cluster.tick(roundsLate * roundTicks);
    cluster.step(id, { kind: "received", ...response! });
    cut(cluster, 3, 0);
    return cluster.tickUntil(() => cluster.node(id).replica.status().role !== "leader") / roundTicks;
  };
  expect(roundsUntilResigned(0)).toBeLessThanOrEqual(3);
  expect(roundsUntilResigned(8)).toBeLessThanOrEqual(4);
});

test.each([3, 4, 5, 6])(
  "PX-16 members with %i ticks of delay in each direction elect a leader and keep it",
  (delay) => {
    const cluster = found(5);
    const waiting: Envelope[][] = Array.from({ length: delay }, () => []);
    const pass = (ticks: number): void => {
      for (let i = 0; i < ticks; i++) {
        for (const id of idsOf(5)) {
          cluster.step(id, { kind: "tick" });
          cluster.flush(id);
        }
        waiting.push(cluster.network);
        cluster.network = waiting.shift()!;
        const { length } = cluster.network;
        for (let delivered = 0; delivered < length; delivered++) cluster.deliver();
      }
    };
    pass(200);
    const settled = cluster.leaders.map(({ replica }) => replica.status().ballot);
    expect(settled).toHaveLength(1);
    pass(1000);
    expect(cluster.leaders.map(({ replica }) => replica.status().ballot)).toEqual(settled);
  },
);

test("PX-16 the leader is stable when all processes are busy for longer than an election timeout between messages", () => {
  const cluster = found(3);
  cluster.tickUntil(() => cluster.leaders.length === 1);
  cluster.tick(BOUND_TICKS);
  const { ballot } = cluster.leaders[0]!.replica.status();
  for (let turn = 0; turn < 500; turn++) {
    for (const id of idsOf(3)) {
      // A busy process feeds the ticks that it missed, and then handles one message.
      cluster.step(id, { kind: "tick", ticks: 15, missed: 14 });
      cluster.flush(id);
      const next = cluster.network.findIndex(({ to }) => to === id);
      if (next >= 0) cluster.deliver(next);
    }
  }
  cluster.settle();
  expect(cluster.leaders.map(({ replica }) => replica.status().ballot)).toEqual([ballot]);
});

test("PX-16 the only member of a group leads after one tick, also after a restart", () => {
  const cluster = new Cluster({ electionTimeoutTicks: 1000 });
  cluster.found({ voters: idsOf(1), learners: [], retired: [], quorums: "majority" });
  cluster.settle();
  cluster.tick(1);
  expect(serves(cluster, 1)).toBe(true);
  cluster.crash(replicaId(1));
  cluster.restart(replicaId(1));
  cluster.settle();
  cluster.tick(1);
  expect(serves(cluster, 2)).toBe(true);
});
