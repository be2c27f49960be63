import { expect, test } from "vitest";
import type { Effect, EffectKind, EffectOf } from "../src/effect.ts";
import { noOp } from "../src/log/seal.ts";
import { slot } from "../src/log/slot.ts";
import type { Configuration } from "../src/membership/configuration.ts";
import type { Envelope } from "../src/message.ts";
import type { ReplicaOptions } from "../src/options.ts";
import { nodeOf, replicaId } from "../src/replica-id.ts";
import { Cluster, propose } from "./cluster.ts";

const IDS = [1, 2, 3].map((node) => replicaId(node));
const GROUP: Configuration = { voters: IDS, learners: [], retired: [], quorums: "majority" };

function withLeader(options: Partial<ReplicaOptions>) {
  const cluster = new Cluster(options);
  cluster.found(GROUP);
  cluster.tickUntil(() => cluster.leaders.length === 1);
  cluster.tick(2);
  const leader = cluster.leaders[0]!.id;
  const [follower, other] = IDS.filter((id) => id !== leader);
  return { cluster, leader, follower: follower!, other: other! };
}

function of<K extends EffectKind>(kind: K, effects: readonly Effect[]): EffectOf<K>[] {
  return effects.filter((effect): effect is EffectOf<K> => effect.kind === kind);
}

const proposals = (count: number, from = 1) =>
  Array.from({ length: count }, (_, i) => ({
    client: 1,
    sequence: from + i,
    command: Buffer.from(`c${from + i}`),
  }));

test("PX-20 the leader accepts proposals up to its in-flight and queue limits, and rejects the rest with a retryable error", () => {
  const { cluster, leader } = withLeader({ inFlightEntriesMax: 4, queueEntriesMax: 3, batchEntriesMax: 2 });
  cluster.cut.add(`${leader}`);
  // The queue is filled before the step proposes from it.
  const effects = cluster.step(leader, { kind: "proposed", proposals: proposals(3) });
  const more = cluster.step(leader, { kind: "proposed", proposals: proposals(9, 4) });
  expect(of("proposalRefused", effects)).toEqual([]);
  const refused = of("proposalRefused", more);
  expect(refused.map(({ proposal }) => proposal.sequence)).toEqual([7, 8, 9, 10, 11, 12]);
  for (const { refusal } of refused)
    expect(refusal).toMatchObject({ code: "KHONSU_OVERLOADED", retryable: true });
  expect(cluster.node(leader).replica.status()).toMatchObject({ inFlight: 4, proposalsQueued: 2 });
  cluster.settle();
  expect(cluster.node(leader).applied.map(({ command }) => command)).toEqual([
    "c1",
    "c2",
    "c3",
    "c4",
    "c5",
    "c6",
  ]);
});

test("PX-20 batches are bounded in entries and in bytes", () => {
  const { cluster, leader } = withLeader({ batchEntriesMax: 3, batchBytesMax: 10 });
  const effects = cluster.step(leader, { kind: "proposed", proposals: proposals(7) });
  const accepts = of("send", effects).flatMap(({ envelope: { message } }) =>
    message.kind === "accept" ? [message] : [],
  );
  expect(accepts.length).toBeGreaterThan(0);
  for (const { entries } of accepts) {
    expect(entries.length).toBeLessThanOrEqual(3);
    expect(
      entries.reduce((sum, entry) => sum + (entry.kind === "command" ? entry.command.length : 0), 0),
    ).toBeLessThanOrEqual(10);
  }
  const large = cluster.step(leader, {
    kind: "proposed",
    proposals: [{ client: 2, sequence: 1, command: new Uint8Array(11) }],
  });
  expect(of("proposalRefused", large)[0]?.refusal).toMatchObject({
    code: "KHONSU_COMMAND_TOO_LARGE",
    retryable: false,
  });
});

test("PX-20 a follower bounds forwarded proposals and pending reads, and names the leader if forwarding is off", () => {
  const { cluster, follower } = withLeader({ forwardedMax: 2, readsMax: 2 });
  const effects = cluster.step(follower, { kind: "proposed", proposals: proposals(3) });
  expect(
    of("proposalRefused", effects).map(({ proposal, refusal }) => [proposal.sequence, refusal.code]),
  ).toEqual([[3, "KHONSU_OVERLOADED"]]);
  const reads = [1, 2, 3].map((id) => cluster.step(follower, { kind: "readRequested", id }));
  expect(reads.map((step) => of("readRefused", step).map(({ refusal }) => refusal.code))).toEqual([
    [],
    [],
    ["KHONSU_OVERLOADED"],
  ]);
  const strict = withLeader({ forward: false });
  const [refused] = of(
    "proposalRefused",
    strict.cluster.step(strict.follower, { kind: "proposed", proposals: proposals(1) }),
  );
  expect(refused?.refusal).toMatchObject({
    code: "KHONSU_NOT_LEADER",
    retryable: true,
    leader: strict.leader,
  });
});

test("PX-20 a forwarded proposal that times out has an unknown outcome and can be retried", () => {
  const { cluster, follower, leader, other } = withLeader({ proposalTimeoutTicks: 20 });
  cluster.crash(leader);
  cluster.crash(other);
  propose(cluster, follower, 1, 1, "late");
  cluster.tick(21);
  const [refused] = of("proposalRefused", cluster.node(follower).effects);
  expect(refused?.refusal).toMatchObject({ code: "KHONSU_OUTCOME_UNKNOWN", retryable: true });
  cluster.restart(leader);
  cluster.restart(other);
  cluster.tickUntil(() => cluster.leaders.length === 1);
  propose(cluster, follower, 1, 1, "late");
  cluster.tick(10);
  expect(cluster.agreed().length).toBe(1);
});

test("PX-20 trimming waits for no member, so the cost of a dead member is bounded", () => {
  const { cluster, follower, leader } = withLeader({
    checkpointEntries: 8,
    retainEntries: 4,
    inFlightEntriesMax: 16,
  });
  cluster.crash(follower);
  for (let i = 1; i <= 200; i += 8) {
    cluster.step(leader, { kind: "proposed", proposals: proposals(8, i) });
    cluster.tick(1);
  }
  const { decided, last, trimmed } = cluster.node(leader).replica.status();
  expect(decided).toBeGreaterThan(200);
  // The state in this test consists of all commands, so its checkpoints grow and become less frequent.
  expect(last - trimmed).toBeLessThanOrEqual(decided / 2);
  cluster.restart(follower);
  cluster.tickUntil(() => cluster.node(follower).appliedThrough >= decided);
  expect(cluster.node(follower).applied).toEqual(cluster.node(leader).applied);
});

test("a checkpoint is written before the limits are reached if startup would read many entries", () => {
  const { cluster, leader } = withLeader({});
  for (let i = 1; i <= 8192 + 128; i += 256) {
    cluster.step(leader, { kind: "proposed", proposals: proposals(256, i) });
    cluster.tick(1);
  }
  const { effects, replica } = cluster.node(leader);
  const slots = of("takeCheckpoint", effects).map(({ slot }) => slot);
  expect(slots).toHaveLength(1);
  expect(slots[0]).toBeGreaterThanOrEqual(8192);
  expect(replica.status().checkpoint).toBe(slots[0]);
});

test("a sequence older than the client's window is rejected permanently", () => {
  const { cluster, leader } = withLeader({ sessionWindow: 4 });
  for (let i = 1; i <= 10; i++) propose(cluster, leader, 1, i, `c${i}`);
  cluster.settle();
  const effects = cluster.step(leader, {
    kind: "proposed",
    proposals: [...proposals(1, 5), ...proposals(1, 9)],
  });
  expect(of("proposalRefused", effects)[0]?.refusal).toMatchObject({
    code: "KHONSU_SESSION_EXPIRED",
    retryable: false,
  });
  expect(of("alreadyDecided", effects)[0]?.proposal.sequence).toBe(9);
});

test("a leader keeps leadership during a slow write of a large command, but loses it for a small one", () => {
  const hasLeaderAfter = (bytes: number): boolean => {
    const { cluster, leader } = withLeader({ batchBytesMax: 2 ** 23, electionTimeoutTicks: 10 });
    cluster.stalled.add(leader);
    const command = new Uint8Array(bytes);
    cluster.step(leader, { kind: "proposed", proposals: [{ client: 1, sequence: 1, command }] });
    cluster.tick(35);
    return cluster.leaders.some(({ id }) => id === leader);
  };
  expect(hasLeaderAfter(3 * 2 ** 20)).toBe(true);
  expect(hasLeaderAfter(10)).toBe(false);
});

test.each([
  ["forward", 1],
  ["accept", 2],
  ["learn", 2],
] as const)("a large command is not resent while it may be in flight: %s", (kind, copies) => {
  const { cluster, follower, leader } = withLeader({ batchBytesMax: 2 ** 23 });
  const command = new Uint8Array(2 ** 22);
  const large = { kind: "proposed", proposals: [{ client: 1, sequence: 1, command }] } as const;
  if (kind === "learn") {
    cluster.cut.add(`${nodeOf(leader)}>${nodeOf(follower)}`);
    cluster.step(leader, large);
    cluster.tick(1);
    cluster.cut.clear();
  }
  let sent = 0;
  cluster.onEffect = (_, effect) => {
    if (effect.kind === "send" && isLarge(effect.envelope)) sent++;
  };
  if (kind !== "learn") cluster.step(kind === "accept" ? leader : follower, large);
  for (let tick = 0; tick < 20; tick++) {
    for (const id of IDS) cluster.step(id, { kind: "tick" });
    // Small messages arrive within a tick. The large ones take longer than this test.
    do {
      for (const id of IDS) cluster.flush(id);
      cluster.network = cluster.network.filter((envelope) => !isLarge(envelope));
      cluster.deliver();
    } while (cluster.network.length > 0);
  }
  expect(sent).toBe(copies);
});

test("PX-20 one message's worth of proposals is forwarded at a time, and the rest after those are decided", () => {
  const { cluster, follower } = withLeader({ batchBytesMax: 2 ** 10 });
  const large = proposals(5).map((proposal) => ({ ...proposal, command: new Uint8Array(500) }));
  cluster.step(follower, { kind: "proposed", proposals: large });
  const forwarded = cluster.network.flatMap(({ message }) =>
    message.kind === "forward" ? message.proposals.map(({ sequence }) => sequence) : [],
  );
  expect(forwarded).toEqual([1, 2]);
  cluster.tickUntil(() => cluster.node(follower).applied.length === 5, 5);
});

function isLarge({ message }: Envelope): boolean {
  if (message.kind === "forward") return message.proposals.length > 0;
  return (message.kind === "accept" || message.kind === "learn") && message.entries.length > 0;
}

test("PX-20 the work and the memory of a replica do not grow with the slots that it has missed", () => {
  const { cluster, follower, leader, other } = withLeader({});
  const { ballot, decided } = cluster.node(leader).replica.status();
  const receive = (from: typeof leader, message: Envelope["message"]) =>
    cluster.step(follower, { kind: "received", from, to: follower, message });
  const far = slot(2 ** 40);
  cluster.network = [];
  receive(leader, { kind: "accept", ballot, first: far, entries: [noOp(far)], decided: slot(far - 1) });
  for (let i = 0; i < 2; i++) cluster.step(follower, { kind: "tick" });
  const higher = { round: ballot.round + 1, priority: 0, replica: other };
  receive(other, { kind: "prepare", ballot: higher, from: slot(decided + 1), transfer: false });
  cluster.flush(follower);
  const sent = (kind: string) => cluster.network.find(({ message }) => message.kind === kind)?.message;
  expect(sent("fetch")).toMatchObject({ from: decided + 1 });
  expect(sent("promise")).toMatchObject({ entries: [{ slot: far }], through: 0 });
  cluster.crash(follower);
  cluster.restart(follower);
  expect(cluster.node(follower).replica.status().last).toBe(far);
});
