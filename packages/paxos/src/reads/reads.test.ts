import { expect, test } from "vitest";
import type { Context } from "../context.ts";
import { refusal } from "../errors.ts";
import { Log } from "../log/log.ts";
import { NO_SLOT, slot } from "../log/slot.ts";
import { resolveOptions } from "../options.ts";
import { Outbox } from "../outbox.ts";
import { replicaId } from "../replica-id.ts";
import { ReadConfirmation } from "./read-confirmation.ts";
import { Reads } from "./reads.ts";

const self = replicaId(1);

function contextOf(): Context {
  const options = resolveOptions({ self, seed: 1, start: { kind: "join" } });
  return { self, options, outbox: new Outbox(self), log: new Log(NO_SLOT), now: 0, elapsed: 0 };
}

test("PX-17 a read that arrives during a confirmation waits for the next one, and gets that one's index", () => {
  const context = contextOf();
  const reads = new Reads(context, 0);
  reads.add({ kind: "own", id: 1, since: 0 });
  expect(reads.beginConfirmation(slot(5), false)).toBe(1);
  // Slot 6 is decided and acknowledged before the second read arrives.
  reads.add({ kind: "own", id: 2, since: 0 });
  reads.add({ kind: "remote", replica: replicaId(2), sequence: 7 });
  expect(reads.beginConfirmation(slot(6), false)).toBeUndefined();
  reads.completeConfirmation();
  reads.release(slot(6));
  expect(context.outbox.take(0)).toEqual([{ kind: "readReady", id: 1, index: 5 }]);
  expect(reads.beginConfirmation(slot(6), false)).toBe(2);
  reads.completeConfirmation();
  reads.release(slot(5));
  const response = { kind: "readResponse", sequence: 7, index: 6 };
  expect(context.outbox.take(0)).toEqual([
    { kind: "send", envelope: { from: self, to: replicaId(2), message: response } },
  ]);
  reads.release(slot(6));
  expect(context.outbox.take(0)).toEqual([{ kind: "readReady", id: 2, index: 6 }]);
});

test("PX-17 a response to an earlier confirmation does not confirm the current one", () => {
  const reads = new Reads(contextOf(), 0);
  const earlier = reads.beginConfirmation(slot(5), true)!;
  reads.abandonConfirmation();
  const current = reads.beginConfirmation(slot(6), true)!;
  expect(reads.onConfirmed(replicaId(2), earlier)).toBeUndefined();
  expect(reads.confirmedBy).toEqual(new Set([self]));
  expect(reads.onConfirmed(replicaId(3), current)?.confirmedBy).toEqual(new Set([self, replicaId(3)]));
});

test("a confirmation request is resent once per response timeout", () => {
  const context = contextOf();
  const { retryTicks } = context.options;
  const reads = new Reads(context, 0);
  const sequence = reads.beginConfirmation(slot(5), true);
  const repeated: number[] = [];
  for (context.now = 1; context.now <= 2 * retryTicks; context.now++) {
    if (reads.retryConfirmation() === sequence) repeated.push(context.now);
  }
  expect(repeated).toEqual([retryTicks, 2 * retryTicks]);
});

/** A follower whose read 1 waits for a response from replica 2, and the sequence of its request. */
function reading(run = 0) {
  const context = contextOf();
  const reads = new Reads(context, run);
  const sendRequest = () => {
    reads.sendRequest(replicaId(2));
    const [effect] = context.outbox.take(context.now);
    return effect?.kind === "send" && effect.envelope.message.kind === "readRequest"
      ? effect.envelope.message.sequence
      : undefined;
  };
  reads.add({ kind: "own", id: 1, since: 0 });
  return { context, reads, sendRequest, sequence: sendRequest()! };
}

test("PX-17 a follower does not use the response to an earlier request", () => {
  const { context, reads, sendRequest, sequence } = reading();
  reads.abandonRequest();
  reads.add({ kind: "own", id: 2, since: 0 });
  const next = sendRequest()!;
  reads.onResponse(sequence, slot(5));
  reads.release(slot(9));
  expect(context.outbox.take(0)).toEqual([]);
  reads.onResponse(next, slot(6));
  reads.release(slot(9));
  expect(context.outbox.take(0)).toEqual([
    { kind: "readReady", id: 1, index: 6 },
    { kind: "readReady", id: 2, index: 6 },
  ]);
});

test("PX-17 a restarted follower does not use the response to a request from before the restart", () => {
  const { context, reads } = reading(1);
  reads.onResponse(reading(0).sequence, slot(5));
  reads.release(slot(9));
  expect(context.outbox.take(0)).toEqual([]);
});

test("a follower retries if the replica that it asked is no longer the leader", () => {
  const { context, reads, sendRequest, sequence } = reading();
  reads.onResponse(sequence, NO_SLOT);
  reads.release(slot(9));
  expect(context.outbox.take(0)).toEqual([]);
  expect(sendRequest()).toBe(sequence + 1);
});

test("a request is abandoned once all its reads have timed out, and a later read keeps waiting", () => {
  const context = contextOf();
  const reads = new Reads(context, 0);
  reads.add({ kind: "own", id: 1, since: 0 });
  reads.add({ kind: "own", id: 2, since: 4 });
  reads.sendRequest(replicaId(2));
  context.outbox.take(0);
  const refusedAt = (now: number) => {
    context.elapsed = now;
    reads.expire(10, () => refusal("KHONSU_NOT_LEADER", "there is no leader", undefined));
    return context.outbox.take(now).map((effect) => effect.kind === "readRefused" && effect.id);
  };
  expect([refusedAt(9), refusedAt(10), refusedAt(14)]).toEqual([[], [], [1, 2]]);
});

test("PX-17 a confirmation ends once the only voter that has not responded is removed", () => {
  const context = contextOf();
  const reads = new Reads(context, 0);
  const learner = { decided: slot(5), configuration: { voters: [self, replicaId(2)], quorums: "majority" } };
  const lease = { held: false, isDue: false, extend() {} };
  const leader = { established: true, ballot: 1 } as never;
  const confirmation = new ReadConfirmation(context, learner as never, reads, lease as never);
  const isConfirmedLater = () => {
    context.now += context.options.retryTicks;
    confirmation.repeat(leader);
    reads.release(slot(5));
    return context.outbox.take(0).some(({ kind }) => kind === "readReady");
  };
  confirmation.request(1, false, self);
  confirmation.confirm(leader);
  expect(isConfirmedLater()).toBe(false);
  learner.configuration = { voters: [self], quorums: "majority" };
  expect(isConfirmedLater()).toBe(true);
});
