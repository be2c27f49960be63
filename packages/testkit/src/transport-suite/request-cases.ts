/**
 * Cases about requests and responses: they arrive unchanged, each response matches its request, and any
 * number and size of messages works.
 */
import assert from "node:assert/strict";
import {
  encodeShardRequest,
  encodeShardResponse,
  type ShardRequest,
  type ShardResponse,
} from "@khonsu/cluster";
import type { CommitTimestamp } from "@khonsu/core";
import type { Cases, Serve } from "./harness.ts";
import { prepareOf, REQUESTS, RESPONSES, shardValueOf } from "./samples.ts";

/** A request that contains a number, and its response. */
export const request = (number: number): ShardRequest => ({ kind: "identities", keys: [`key/${number}`] });
export const responseTo = (number: number): ShardResponse => ({
  kind: "identities",
  identities: [{ key: `key/${number}`, version: (number + 1) as CommitTimestamp }],
});

export const numberIn = (request: ShardRequest): number =>
  request.kind === "identities" ? Number(request.keys[0]!.slice("key/".length)) : Number.NaN;

export const echo: Serve = async (_shard, request) => responseTo(numberIn(request));

/** A promise that the caller resolves with `open`. */
export function gate(): { readonly opened: Promise<void>; open(): void } {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open: () => open() };
}

const same = (a: ShardResponse, b: ShardResponse) =>
  assert.deepEqual(Buffer.from(encodeShardResponse(a)), Buffer.from(encodeShardResponse(b)));

export const REQUEST_CASES: Cases = {
  "requests and responses of every kind arrive unchanged, at the right shard": async (network) => {
    const called: { shard: number; bytes: Buffer }[] = [];
    const calling = await network.start(1, echo);
    await network.start(2, async (shard, request) => {
      called.push({ shard, bytes: Buffer.from(encodeShardRequest(request)) });
      return RESPONSES[shard % RESPONSES.length]!;
    });
    const count = Math.max(REQUESTS.length, RESPONSES.length);
    for (let i = 0; i < count; i++) {
      const request = REQUESTS[i % REQUESTS.length]!;
      const shard = i === 0 ? 2 ** 20 - (2 ** 20 % RESPONSES.length) : i;
      const response = await calling.ask(2, shard, request);
      assert.equal(called.at(-1)!.shard, shard);
      assert.deepEqual(called.at(-1)!.bytes, Buffer.from(encodeShardRequest(request)));
      same(response, RESPONSES[i % RESPONSES.length]!);
    }
  },

  "nodes call each other concurrently, also from within a request handler": async (network) => {
    const transports: Record<number, Awaited<ReturnType<typeof network.start>>> = {};
    const forward =
      (to: number): Serve =>
      (shard, request) =>
        shard === 0 ? transports[to]!.ask(to, 1, request) : echo(shard, request);
    transports[2] = await network.start(1, forward(2));
    transports[1] = await network.start(2, forward(1));
    const responses = await Promise.all([
      transports[2].ask(2, 0, request(12)),
      transports[1].ask(1, 0, request(21)),
    ]);
    same(responses[0], responseTo(12));
    same(responses[1], responseTo(21));
  },

  "responses match their requests, in any order": async (network) => {
    const calling = await network.start(1, echo);
    const gates = [gate(), gate(), gate()];
    await network.start(2, async (_shard, request) => {
      const number = numberIn(request);
      await gates[number]!.opened;
      return responseTo(number);
    });
    const completed: number[] = [];
    const called = gates.map(async (_, number) => {
      const response = await calling.ask(2, 0, request(number));
      completed.push(number);
      same(response, responseTo(number));
    });
    for (const number of [2, 0, 1]) {
      gates[number]!.open();
      await called[number];
    }
    assert.deepEqual(completed, [2, 0, 1]);
  },

  "many requests are in flight at once, to several nodes": async (network) => {
    const calling = await network.start(1, echo);
    const isEnough = gate();
    let waiting = 0;
    for (const node of [2, 3]) {
      await network.start(node, async (shard, request) => {
        if (++waiting === 500) isEnough.open();
        await isEnough.opened;
        return echo(shard, request);
      });
    }
    const called = Array.from({ length: 500 }, (_, number) =>
      calling.ask(2 + (number % 2), 0, request(number)),
    );
    for (const [number, response] of (await Promise.all(called)).entries())
      same(response, responseTo(number));
  },

  "large messages arrive intact in both directions, alongside small ones": async (network, largestBytes) => {
    const calling = await network.start(1, echo);
    await network.start(2, async (_shard, request) => {
      if (request.kind === "identities") return echo(0, request);
      assert.ok(request.kind === "commit" && request.request.kind === "prepare");
      const { operation } = request.request.request.writes[0]!;
      assert.ok(operation.kind === "put");
      const { length } = operation.value;
      return {
        kind: "read",
        at: 1 as CommitTimestamp,
        entries: [
          {
            key: "k",
            version: 1 as CommitTimestamp,
            value: shardValueOf(length, operation.value[length - 1]),
          },
        ],
        ranges: [],
        isNewest: false,
      };
    });
    const large = async (bytes: number, fill: number) => {
      const response = await calling.ask(2, 0, prepareOf(new Uint8Array(bytes).fill(fill)));
      assert.ok(response.kind === "read");
      assert.equal(response.entries[0]!.value!.hash, shardValueOf(bytes, fill).hash);
    };
    const small = async (number: number) =>
      same(await calling.ask(2, 0, request(number)), responseTo(number));
    for (const bytes of [1, 65_535, 65_536, largestBytes]) await large(bytes, bytes % 251);
    await Promise.all([large(largestBytes, 1), small(1), large(100_000, 2), small(2), small(3)]);
  },
};
