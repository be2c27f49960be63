/** Tests in which order the router tries the replicas of a shard. */
import { type CommitTimestamp, systemRuntime } from "@khonsu/core";
import { expect, test } from "vitest";
import type { ShardRequest, ShardResponse } from "../ports/messages.ts";
import { Router } from "./router.ts";

const REQUEST: ShardRequest = { kind: "identities", keys: [] };
const RESPONSE: ShardResponse = { kind: "identities", identities: [] };

/** A router on node 1 of three, each with a replica of shard 0; records which nodes were called. */
function routerOn({
  leader = undefined as number | undefined,
  down = new Set<number>(),
  silent = new Set<number>(),
} = {}) {
  const asked: number[] = [];
  let now = 0;
  const world = {
    asked,
    leader,
    down,
    silent,
    clock: undefined as CommitTimestamp | undefined,
    pass: (ms: number) => (now += ms),
  };
  const router = new Router({
    placement: { shardCount: 1, shardOf: () => 0, shardsOf: () => [0], replicasOf: () => [2, 3, 1] },
    runtime: { ...systemRuntime, now: () => now },
    self: 1,
    leaderOf: () => world.leader,
    clockOf: () => world.clock,
    transport: {
      ask: async (node) => {
        asked.push(node);
        if (down.has(node)) throw new Error("unreachable");
        if (silent.has(node)) await new Promise(() => {});
        return RESPONSE;
      },
    },
  });
  return { ...world, router, world };
}

test("the known leader is tried first, otherwise this node, otherwise the node that responded last", async () => {
  const { asked, router, world, down } = routerOn({ leader: 3 });
  await router.ask(0, REQUEST);
  world.leader = undefined;
  await router.ask(0, REQUEST);
  expect(asked.splice(0)).toEqual([3, 3]);
  down.add(3);
  await router.ask(0, REQUEST);
  expect(asked.splice(0)).toEqual([3, 2]);
  await router.ask(0, REQUEST);
  expect(asked).toEqual([2]);
});

test("after a failure, the nodes that have served lately are tried before one that never has", async () => {
  const { asked, down, router, world } = routerOn({ leader: 3 });
  await router.ask(0, REQUEST);
  world.leader = 1;
  down.add(1);
  await router.ask(0, REQUEST);
  expect(asked).toEqual([3, 1, 3]);
});

test("without any hint this node is tried first", async () => {
  const { asked, router } = routerOn();
  await router.ask(0, REQUEST);
  expect(asked).toEqual([1]);
});

test("an unresponsive leader is not tried first for a while, unless the leader changes", async () => {
  const { asked, router, world, down } = routerOn({ leader: 3, down: new Set([3]) });
  await router.ask(0, REQUEST);
  await router.ask(0, REQUEST);
  expect(asked.splice(0)).toEqual([3, 2, 2]);
  world.leader = 1;
  await router.ask(0, REQUEST);
  world.leader = 3;
  down.clear();
  await router.ask(0, REQUEST);
  expect(asked.splice(0)).toEqual([1, 1]);
  world.pass(3000);
  await router.ask(0, REQUEST);
  expect(asked).toEqual([3]);
});

test("the router waits for a silent leader only until the leader changes", async () => {
  const { asked, router, world, silent } = routerOn({ leader: 3, silent: new Set([3]) });
  const response = router.ask(0, REQUEST, 600_000);
  world.leader = 2;
  expect(await response).toEqual(RESPONSE);
  expect(asked.splice(0)).toEqual([3, 2]);
  silent.clear();
  await router.ask(0, REQUEST);
  expect(asked).toEqual([2]);
});

test("a snapshot that this node has applied is read locally regardless of the leader, but a newer one is not", async () => {
  const { asked, router, world } = routerOn({ leader: 3 });
  const at = (timestamp: number) => timestamp as CommitTimestamp;
  const read = (kind: "exact" | "at-least" | "newest", timestamp: number, isFresh = false): ShardRequest => ({
    kind: "read",
    time: { kind, timestamp: at(timestamp) },
    isFresh,
    request: { keys: ["a"], ranges: [] },
  });
  await router.ask(0, read("exact", 10));
  expect(asked.splice(0)).toEqual([3]);
  world.clock = at(10);
  await router.ask(0, read("exact", 10));
  expect(asked.splice(0)).toEqual([1]);
  for (const request of [
    read("exact", 11),
    read("exact", 10, true),
    read("at-least", 9),
    read("newest", 9),
  ]) {
    await router.ask(0, request);
  }
  expect(asked.splice(0)).toEqual([3, 3, 3, 3]);
  world.down.add(1);
  await router.ask(0, read("exact", 10));
  expect(asked[0]).toBe(1);
  expect(asked.length).toBeGreaterThan(1);
});

test("AP-13: a replica names its leader for a call, unless the link to it is down", () => {
  const { router } = routerOn({ leader: 3 });
  expect([router.nodeFor(0, () => true), router.nodeFor(0, (node) => node !== 3)]).toEqual([3, undefined]);
});

test("AP-13: a node without a replica names one that is reachable, and then the leader", async () => {
  const router = new Router({
    placement: { shardCount: 1, shardOf: () => 0, shardsOf: () => [0], replicasOf: () => [2, 3, 4] },
    runtime: systemRuntime,
    self: 1,
    leaderOf: () => undefined,
    transport: {
      ask: async (node) => (node === 4 ? { kind: "valid" } : { kind: "unavailable", message: "" }),
    },
  });
  expect(router.nodeFor(0, (node) => node !== 2)).toBe(3);
  await expect.poll(() => router.nodeFor(0, (node) => node !== 2)).toBe(4);
  expect(router.nodeFor(0, (node) => node !== 4)).toBe(2);
});
