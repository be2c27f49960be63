/** Tests which replica receives a coordinator's request: first the leader, then one chosen by the router. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { Router } from "../node/router.ts";
import type { CommitRequest, ShardResponse } from "../ports/messages.ts";
import type { Transport } from "../ports/transport.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import { Participants } from "./participants.ts";

const ID = { birth: 1, random: 2, home: 3 };
const INQUIRY: CommitRequest = { kind: "inquire", id: ID };
const vote = (timestamp: number): ShardStatus => {
  return { kind: "prepared", value: { timestamp: timestamp as CommitTimestamp, ignored: [] } };
};
const [HERE, LEADER, ROUTED] = [vote(1), vote(2), vote(3)];

interface World {
  /** The behaviour of the local replica, if it is the leader. */
  readonly here?: () => Promise<ShardStatus | undefined>;
  readonly leader?: number;
  readonly answer?: () => Promise<ShardResponse>;
  readonly route?: () => Promise<ShardStatus>;
}

const TOLD: ShardResponse = { kind: "status", status: LEADER, clock: 0 as CommitTimestamp };

/** The statuses reported for one request, and which replicas were called. */
async function call({ answer, here, leader, route }: World, isAgain = false) {
  const asked: string[] = [];
  const told: ShardStatus[] = [];
  const noting = <T>(name: string, answered: T): T => {
    asked.push(name);
    return answered;
  };
  const participants = new Participants({
    ledHere: () => here && { participate: () => noting("here", here()) },
    leaderOf: () => leader,
    runtime: new ManualRuntime(),
    transport: { ask: (node) => noting(`node ${node}`, answer?.() ?? Promise.resolve(TOLD)) },
    router: { callParticipant: () => noting("router", route?.() ?? Promise.resolve(ROUTED)) },
  });
  participants.call(0, INQUIRY, isAgain, (status) => told.push(status));
  await new Promise(setImmediate);
  return { asked, told };
}

const here = async () => HERE;

test("a request goes to the local replica if it leads, otherwise to the known leader, otherwise to the router", async () => {
  expect(await call({ here, leader: 2 })).toEqual({ asked: ["here"], told: [HERE] });
  expect(await call({ leader: 2 })).toEqual({ asked: ["node 2"], told: [LEADER] });
  expect(await call({})).toEqual({ asked: ["router"], told: [ROUTED] });
});

test("a resent request goes through the router, since the first may never get a response", async () => {
  expect(await call({ here, leader: 2 }, true)).toEqual({ asked: ["router"], told: [ROUTED] });
});

test("a request that fails or gets no status also goes through the router, and is reported once", async () => {
  const fails = async () => Promise.reject(new Error("it leads no more"));
  const unavailable = async (): Promise<ShardResponse> => ({ kind: "unavailable", message: "not here" });
  const routed = { told: [ROUTED] };
  expect(await call({ here: fails })).toMatchObject({ asked: ["here", "router"], ...routed });
  expect(await call({ here: async () => undefined })).toMatchObject({ asked: ["here", "router"], ...routed });
  expect(await call({ leader: 2, answer: fails })).toMatchObject({ asked: ["node 2", "router"], ...routed });
  expect(await call({ leader: 2, answer: unavailable })).toMatchObject({
    asked: ["node 2", "router"],
    ...routed,
  });
});

test("nothing is reported if no replica responds", async () => {
  const fails = async () => Promise.reject(new Error("nobody is there"));
  expect(await call({ here: fails, route: fails })).toEqual({ asked: ["here", "router"], told: [] });
});

test("the work for a shard that is down does not grow with the transactions that wait for it", async () => {
  const runtime = new ManualRuntime();
  let [calls, isUp] = [0, false];
  const transport = {
    ask: async (): Promise<ShardResponse> => {
      calls++;
      return isUp ? TOLD : { kind: "unavailable", message: "no leader" };
    },
  };
  const placement = { shardCount: 1, shardOf: () => 0, shardsOf: () => [0], replicasOf: () => [1, 2, 3] };
  const router = new Router({ placement, transport, runtime });
  const unknown = () => undefined;
  const participants = new Participants({ ledHere: unknown, leaderOf: unknown, transport, router, runtime });
  const waiting = new Set(Array(100).keys());
  const resendFor = async (milliseconds: number) => {
    for (let left = milliseconds; left > 0; left -= 250) {
      for (const each of waiting) participants.call(0, INQUIRY, true, () => waiting.delete(each));
      await runtime.pass(250);
    }
  };
  await resendFor(2000);
  calls = 0;
  await resendFor(20_000);
  expect(calls).toBeLessThan(2000);
  isUp = true;
  await resendFor(500);
  expect(waiting.size).toBe(0);
});

test("a request that every replica refuses does not hold back the resends of others", async () => {
  const runtime = new ManualRuntime();
  const refused: CommitRequest = { kind: "inquire", id: { ...ID, birth: 9 } };
  const transport: Transport = {
    ask: async (_node, _shard, asked) =>
      asked.kind === "commit" && asked.request === refused ? { kind: "unavailable", message: "no" } : TOLD,
  };
  const placement = { shardCount: 1, shardOf: () => 0, shardsOf: () => [0], replicasOf: () => [1, 2, 3] };
  const router = new Router({ placement, transport, runtime });
  const unknown = () => undefined;
  const participants = new Participants({ ledHere: unknown, leaderOf: unknown, transport, router, runtime });
  const told: ShardStatus[] = [];
  for (let round = 0; round < 3; round++) {
    for (let left = 3000; left > 0; left -= 250) {
      participants.call(0, refused, true, () => {});
      await runtime.pass(250);
    }
    participants.call(0, INQUIRY, true, (status) => told.push(status));
    await runtime.pass(0);
  }
  expect(told).toHaveLength(3);
});
