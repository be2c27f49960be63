/**
 * Failure cases: a node does not exist, stops, comes back, or answers late or never. The caller must get a
 * rejection, and other questions must not be affected.
 */
import assert from "node:assert/strict";
import { encodeShardResponse, type ShardResponse } from "@khonsu/cluster";
import type { Cases } from "./harness.ts";
import { echo, gate, numberIn, request, responseTo } from "./request-cases.ts";

const same = (a: ShardResponse, b: ShardResponse) =>
  assert.deepEqual(Buffer.from(encodeShardResponse(a)), Buffer.from(encodeShardResponse(b)));

export const FAILURE_CASES: Cases = {
  "whoever is not there cannot be asked, and that is told": async (network) => {
    const asking = await network.start(1, echo);
    await assert.rejects(asking.ask(2, 0, request(1)));
  },

  "whoever has gone away cannot be asked, and can when it is back": async (network) => {
    const asking = await network.start(1, echo);
    await network.start(2, echo);
    same(await asking.ask(2, 0, request(1)), responseTo(1));
    await network.stop(2);
    await assert.rejects(asking.ask(2, 0, request(2)));
    await network.start(2, echo);
    same(await eventually(() => asking.ask(2, 0, request(3))), responseTo(3));
  },

  "a question to a node that goes away before it answers is rejected": async (network) => {
    const asking = await network.start(1, echo);
    const arrived = gate();
    await network.start(2, async () => {
      arrived.open();
      return new Promise(() => {});
    });
    const asked = asking.ask(2, 0, request(1));
    asked.catch(() => {});
    await arrived.opened;
    await network.stop(2);
    await assert.rejects(asked);
  },

  "a node that goes away takes no others with it": async (network) => {
    const asking = await network.start(1, echo);
    const isGone = gate();
    await network.start(2, echo);
    await network.start(3, async (shard, request) => {
      await isGone.opened;
      return echo(shard, request);
    });
    const slow = asking.ask(3, 0, request(3));
    same(await asking.ask(2, 0, request(2)), responseTo(2));
    await network.stop(2);
    isGone.open();
    same(await slow, responseTo(3));
  },

  "answers of a node's former life are not taken for those of its new one": async (network) => {
    const asking = await network.start(1, echo);
    const held = gate();
    const arrived = gate();
    await network.start(2, async () => {
      arrived.open();
      await held.opened;
      return responseTo(1000);
    });
    const before = asking.ask(2, 0, request(1));
    before.catch(() => {});
    await arrived.opened;
    await network.stop(2);
    await assert.rejects(before);
    await network.start(2, echo);
    held.open();
    for (let number = 1; number < 20; number++) {
      same(await eventually(() => asking.ask(2, 0, request(number))), responseTo(number));
    }
  },

  "a late answer does no harm, and others do not wait for it": async (network) => {
    const asking = await network.start(1, echo);
    const held = gate();
    await network.start(2, async (_shard, request) => {
      const number = numberIn(request);
      if (number === 0) await held.opened;
      return responseTo(number);
    });
    let isLate = true;
    const late = asking.ask(2, 0, request(0)).then((response) => {
      isLate = false;
      return response;
    });
    for (let number = 1; number < 50; number++) {
      same(await asking.ask(2, 0, request(number)), responseTo(number));
    }
    assert.equal(isLate, true);
    held.open();
    same(await late, responseTo(0));
  },

  "what fails at the node that is asked is told, and it continues": async (network) => {
    const asking = await network.start(1, echo);
    await network.start(2, async (shard, request) => {
      if (numberIn(request) === 0) throw new Error("the disk is on fire");
      return echo(shard, request);
    });
    const failed = await asking.ask(2, 0, request(0)).catch(() => undefined);
    assert.ok(failed === undefined || failed.kind === "unavailable", "an answer out of nothing");
    same(await asking.ask(2, 0, request(1)), responseTo(1));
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
