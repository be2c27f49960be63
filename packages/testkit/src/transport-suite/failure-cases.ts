/**
 * Failure cases: a node does not exist, stops, restarts, or responds late or never. The caller must get a
 * rejection, and other requests must not be affected.
 */
import assert from "node:assert/strict";
import { encodeShardResponse, type ShardResponse } from "@khonsu/cluster";
import type { Cases } from "./harness.ts";
import { echo, gate, numberIn, request, responseTo } from "./request-cases.ts";

const same = (a: ShardResponse, b: ShardResponse) =>
  assert.deepEqual(Buffer.from(encodeShardResponse(a)), Buffer.from(encodeShardResponse(b)));

export const FAILURE_CASES: Cases = {
  "a request to an unknown node is rejected": async (network) => {
    const calling = await network.start(1, echo);
    await assert.rejects(calling.ask(2, 0, request(1)));
  },

  "a request to a stopped node is rejected, and succeeds after its restart": async (network) => {
    const calling = await network.start(1, echo);
    await network.start(2, echo);
    same(await calling.ask(2, 0, request(1)), responseTo(1));
    await network.stop(2);
    await assert.rejects(calling.ask(2, 0, request(2)));
    await network.start(2, echo);
    same(await eventually(() => calling.ask(2, 0, request(3))), responseTo(3));
  },

  "a request to a node that stops before it responds is rejected": async (network) => {
    const calling = await network.start(1, echo);
    const arrived = gate();
    await network.start(2, async () => {
      arrived.open();
      return new Promise(() => {});
    });
    const called = calling.ask(2, 0, request(1));
    called.catch(() => {});
    await arrived.opened;
    await network.stop(2);
    await assert.rejects(called);
  },

  "a node that stops does not affect other nodes": async (network) => {
    const calling = await network.start(1, echo);
    const isGone = gate();
    await network.start(2, echo);
    await network.start(3, async (shard, request) => {
      await isGone.opened;
      return echo(shard, request);
    });
    const slow = calling.ask(3, 0, request(3));
    same(await calling.ask(2, 0, request(2)), responseTo(2));
    await network.stop(2);
    isGone.open();
    same(await slow, responseTo(3));
  },

  "responses from before a node's restart are not mistaken for later ones": async (network) => {
    const calling = await network.start(1, echo);
    const held = gate();
    const arrived = gate();
    await network.start(2, async () => {
      arrived.open();
      await held.opened;
      return responseTo(1000);
    });
    const before = calling.ask(2, 0, request(1));
    before.catch(() => {});
    await arrived.opened;
    await network.stop(2);
    await assert.rejects(before);
    await network.start(2, echo);
    held.open();
    for (let number = 1; number < 20; number++) {
      same(await eventually(() => calling.ask(2, 0, request(number))), responseTo(number));
    }
  },

  "a late response is harmless and does not delay others": async (network) => {
    const calling = await network.start(1, echo);
    const held = gate();
    await network.start(2, async (_shard, request) => {
      const number = numberIn(request);
      if (number === 0) await held.opened;
      return responseTo(number);
    });
    let isLate = true;
    const late = calling.ask(2, 0, request(0)).then((response) => {
      isLate = false;
      return response;
    });
    for (let number = 1; number < 50; number++) {
      same(await calling.ask(2, 0, request(number)), responseTo(number));
    }
    assert.equal(isLate, true);
    held.open();
    same(await late, responseTo(0));
  },

  "a failure at the receiving node is reported, and the node keeps serving": async (network) => {
    const calling = await network.start(1, echo);
    await network.start(2, async (shard, request) => {
      if (numberIn(request) === 0) throw new Error("the disk is on fire");
      return echo(shard, request);
    });
    const failed = await calling.ask(2, 0, request(0)).catch(() => undefined);
    assert.ok(failed === undefined || failed.kind === "unavailable", "an unsolicited response");
    same(await calling.ask(2, 0, request(1)), responseTo(1));
  },
};

/** Repeats an attempt. A transport may need time to find a node again, and rejects at once until then. */
async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  for (let i = 0; ; i++) {
    try {
      return await attempt();
    } catch (error) {
      if (i >= 1000) throw error;
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }
}
