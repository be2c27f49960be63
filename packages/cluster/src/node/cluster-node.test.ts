/** A node raises the feature versions of its shards only as far as the other nodes can follow (TX-38). */
import { systemRuntime } from "@khonsu/core";
import { tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { ClusterError } from "../errors.ts";
import type { Placement } from "../placement/placement.ts";
import type { ServedResponse, ShardRequest, ShardResponse } from "../ports/messages.ts";
import { ClusterSession } from "../session/cluster-session.ts";
import { LATEST_VERSION, MERGE_VERSION, SERVING_VERSION } from "../shard/feature-versions.ts";
import { ClusterNode } from "./cluster-node.ts";

const IDENTITIES = { kind: "identities", keys: ["a"] } as const;

/** Node 1 follows shard 0, whose log decides at once while it has a majority. Only node 2 has shard 1. */
async function openNode(
  ofOther: (request: ShardRequest, node: number) => ShardResponse | Promise<ShardResponse>,
  hasMajority = () => true,
  membership: Pick<Placement, "members" | "catchUp"> = {},
) {
  const placement: Placement = {
    shardCount: 2,
    shardOf: () => 1,
    shardsOf: () => [0, 1],
    replicasOf: (shard) => (shard === 0 ? [1, 2] : [2]),
    ...membership,
  };
  const onProblem = vi.fn();
  const readBarrier = async () => {
    if (!hasMajority()) throw new Error("no majority");
  };
  const node = await ClusterNode.open({
    self: 1,
    placement,
    runtime: systemRuntime,
    wallClock: Date.now,
    onProblem,
    transport: { ask: async (node, _shard, request) => ofOther(request, node) },
    openConsensus: async (_, log) => ({
      readBarrier,
      propose: (command) => readBarrier().then(() => log.apply(0, command)),
      status: () => ({ isLeader: false, leader: 2, applied: 0 }),
    }),
  });
  onTestFinished(() => node.close());
  return { node, onProblem, versionOfShard: () => node.replicaOf(0)!.log.machine.featureVersion };
}

const reporting = (version: number) => ({ kind: "featureVersion", version }) as const;

test("a replica serves nothing before the switch, which it proposes although another node is down", async () => {
  let hasMajority = false;
  const down = () => {
    throw new ClusterError("KHONSU_UNAVAILABLE", "It is down");
  };
  const { node, versionOfShard } = await openNode(down, () => hasMajority);
  const time = { kind: "at-least", timestamp: node.replicaOf(0)!.log.machine.clock } as const;
  const read = { kind: "read", time, isFresh: false, request: { keys: ["a"], ranges: [] } } as const;
  expect(await node.serve(0, read)).toEqual({ kind: "unavailable", message: "no majority" });
  hasMajority = true;
  await expect.poll(versionOfShard).toBe(SERVING_VERSION);
  expect(await node.serve(0, read)).toMatchObject({ kind: "read" });
});

test("a node of 0.4.0 prevents the switch, and is reported once", async () => {
  let version = SERVING_VERSION - 1;
  const { node, onProblem, versionOfShard } = await openNode(() => reporting(version));
  const message = expect.stringContaining("Node 2 runs a release before 0.5.0");
  expect(await node.serve(0, IDENTITIES)).toEqual({ kind: "unavailable", message });
  expect(versionOfShard()).toBe(MERGE_VERSION);
  version = SERVING_VERSION;
  expect(await node.serve(0, IDENTITIES)).toMatchObject({ kind: "identities" });
  expect(onProblem.mock.calls).toMatchObject([[0, { code: "KHONSU_PROTOCOL_VERSION" }]]);
});

test("a node of 0.4.0 prevents the switch also when its response is late", async () => {
  let isLate = false;
  const { node, versionOfShard } = await openNode(() =>
    isLate ? new Promise(() => {}) : reporting(SERVING_VERSION - 1),
  );
  expect(await node.serve(0, IDENTITIES)).toMatchObject({ kind: "unavailable" });
  isLate = true;
  expect(await node.serve(0, IDENTITIES)).toMatchObject({ kind: "unavailable" });
  expect(versionOfShard()).toBe(MERGE_VERSION);
});

test("a node whose directory is behind does not overlook a member of the previous release", async () => {
  const members = [1, 2];
  let versionOfThird = SERVING_VERSION;
  const { node } = await openNode(
    (_, asked) => reporting(asked === 3 ? versionOfThird : LATEST_VERSION),
    undefined,
    { members: () => members, catchUp: async () => void members.splice(2, 1, 3) },
  );
  const raise = () => node.serve(0, { kind: "featureVersion", isOfNode: false });
  expect(await raise()).toEqual(reporting(SERVING_VERSION));
  versionOfThird = LATEST_VERSION;
  expect(await raise()).toEqual(reporting(LATEST_VERSION));
});

test("a shard that has only replicas of 0.5.0 is told to switch", async () => {
  const { node } = await openNode((request) =>
    reporting(request.kind === "featureVersion" && request.isOfNode ? SERVING_VERSION : atLeastOf(request)),
  );
  const response = await node.router.ask(1, { kind: "featureVersion", isOfNode: false });
  expect(response).toEqual(reporting(SERVING_VERSION));
});

function atLeastOf(request: ShardRequest): number {
  return (request.kind === "featureVersion" ? request.atLeast : undefined) ?? MERGE_VERSION;
}

test("a client sends no write to a shard that stays below the switch", async () => {
  const { node } = await openNode(() => reporting(SERVING_VERSION));
  const shards = { placement: node.router.placement, ask: async () => reporting(SERVING_VERSION - 1) };
  const coordinator = { commit: vi.fn(), recover: vi.fn() };
  const session = new ClusterSession({ shards, coordinator, clock: node.clock, runtime: systemRuntime });
  const writing = session.transact((tx) => tx.write("a", tableFromArrays({ n: [1] })));
  await expect(writing).rejects.toMatchObject({ code: "KHONSU_PROTOCOL_VERSION" });
  expect(coordinator.commit).not.toHaveBeenCalled();
});

test("a commit has a shard switch in which it has only read", async () => {
  const { node } = await openNode(() => reporting(SERVING_VERSION));
  const placement: Placement = {
    ...node.router.placement,
    shardCount: 2,
    shardOf: (key) => (key === "read" ? 0 : 1),
    shardsOf: () => [0, 1],
    replicasOf: () => [1],
  };
  const asked: number[] = [];
  const ask = async (shard: number, request: ShardRequest) => {
    if (request.kind !== "featureVersion") return (await node.serve(0, request)) as ServedResponse;
    asked.push(shard);
    return reporting(SERVING_VERSION);
  };
  const coordinator = { commit: vi.fn().mockRejectedValue(new Error("no commit")), recover: vi.fn() };
  const session = new ClusterSession({
    shards: { placement, ask },
    coordinator,
    clock: node.clock,
    runtime: systemRuntime,
  });
  const tx = session.begin();
  await tx.read("read");
  tx.write("written", tableFromArrays({ n: [1] }));
  await expect(tx.commit()).rejects.toThrow();
  expect(asked.toSorted()).toEqual([0, 1]);
});
