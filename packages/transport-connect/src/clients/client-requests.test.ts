/**
 * Tests that each client request gets its own response, and that no more requests are in flight than the node
 * allows.
 */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ManualClock } from "../../test/helpers/manual-clock.ts";
import { TransportError } from "../errors.ts";
import type { ClientRequest } from "./client-link.ts";
import { ClientRequests } from "./client-requests.ts";

const LATE_MS = 1000;

const requestOf = (isWait = false, bytes = 1): ClientRequest => ({
  shard: undefined,
  body: new Uint8Array(bytes),
  timeoutMs: 0,
  isWait,
  isSent: false,
});

/** Requests over a link that is just a list, with a manually advanced clock. */
function open(questionsMax: number, waitsMax: number) {
  const sent: { number: number; isWait: boolean }[] = [];
  const clock = new ManualClock();
  const requests = new ClientRequests({
    address: "a:1",
    limits: { questionsMax, waitsMax, questionBytesMax: 1000 },
    runtime: clock,
    send: (number, { isWait }) => sent.push({ number, isWait }),
  });
  return { requests, sent, clock };
}

const bytesOf = (...bytes: number[]) => Uint8Array.from(bytes);

/** CL-4, CL-5. */
test("each request gets its own response once, in any order and in any parts, and the in-flight limit holds", () => {
  const plan = fc.record({
    kinds: fc.array(fc.boolean(), { minLength: 1, maxLength: 30 }),
    order: fc.array(fc.nat(), { minLength: 30, maxLength: 30 }),
    parts: fc.array(fc.nat({ max: 2 }), { minLength: 30, maxLength: 30 }),
    questionsMax: fc.integer({ min: 1, max: 4 }),
    waitsMax: fc.integer({ min: 1, max: 4 }),
  });
  const property = fc.property(plan, async ({ kinds, order, parts, questionsMax, waitsMax }) => {
    const { requests, sent } = open(questionsMax, waitsMax);
    const responses = kinds.map((isWait) => requests.call(requestOf(isWait), LATE_MS));
    const numbers: number[] = [];
    for (let step = 0; sent.length > 0; step++) {
      for (const isWait of [false, true]) {
        const most = isWait ? waitsMax : questionsMax;
        expect(sent.filter((each) => each.isWait === isWait).length).toBeLessThanOrEqual(most);
      }
      const { number } = sent.splice(order[step]! % sent.length, 1)[0]!;
      expect(numbers).not.toContain(number);
      numbers.push(number);
      for (let part = 0; part < parts[step]!; part++) requests.onPart(number, bytesOf(part));
      requests.onResponse(number, bytesOf(number));
      // A duplicate response finds no pending request.
      requests.onResponse(number, bytesOf(99));
    }
    const got = await Promise.all(responses);
    expect(got.map((bytes) => bytes.at(-1)).sort((a, b) => a! - b!)).toEqual(numbers.sort((a, b) => a - b));
    expect(requests.inFlight).toBe(0);
  });
  return fc.assert(property, { numRuns: howMany(50, 300) });
});

test("a restarted response discards the parts received earlier", async () => {
  const { requests, sent } = open(1, 1);
  const response = requests.call(requestOf(true), LATE_MS);
  const { number } = sent[0]!;
  requests.onPart(number, bytesOf(1));
  requests.restart(number);
  requests.onPart(number, bytesOf(2));
  requests.onResponse(number, bytesOf(3));
  expect(await response).toEqual(bytesOf(2, 3));
});

test("ending rejects in-flight, queued and later requests, and queued ones are marked as not sent", async () => {
  const { requests } = open(1, 1);
  const made = [requestOf(), requestOf(), requestOf()];
  const responses = made.slice(0, 2).map((each) => requests.call(each, LATE_MS));
  const reason = new TransportError("KHONSU_PEER_UNREACHABLE", "gone");
  requests.end(reason);
  responses.push(requests.call(made[2]!, LATE_MS));
  for (const response of responses) await expect(response).rejects.toBe(reason);
  expect(made.map(({ isSent }) => isSent)).toEqual([true, false, false]);
  expect(requests.bytes).toBe(0);
});

test("a request that is too large for the node is rejected before it is sent", async () => {
  const { requests, sent } = open(1, 1);
  const large = requests.call(requestOf(false, 1001), LATE_MS);
  await expect(large).rejects.toMatchObject({ code: "KHONSU_FRAME_TOO_LARGE" });
  expect(sent).toEqual([]);
});

test("each request has its own timeout; a queued one is then never sent, and a sent one counts until its response arrives", async () => {
  const { requests, sent, clock } = open(1, 1);
  const made = [requestOf(), requestOf(), requestOf()];
  const errors: unknown[] = [];
  const settled = made.map((each, i) =>
    requests.call(each, [300, 100, 500][i]!).then(
      (response) => response,
      (error: { code: string }) => errors.push(`${i} ${error.code}`),
    ),
  );
  clock.pass(100);
  await settled[1];
  expect(errors).toEqual(["1 KHONSU_PEER_TIMEOUT"]);
  clock.pass(200);
  await settled[0];
  expect(errors).toEqual(["1 KHONSU_PEER_TIMEOUT", "0 KHONSU_PEER_TIMEOUT"]);
  expect(sent).toHaveLength(1);
  expect(requests.inFlight).toBe(1);
  // A late response makes room for the next request.
  requests.onPart(sent[0]!.number, bytesOf(1));
  requests.onResponse(sent[0]!.number, bytesOf(1));
  expect(made.map(({ isSent }) => isSent)).toEqual([true, false, true]);
  requests.onResponse(sent[1]!.number, bytesOf(7));
  expect(await settled[2]).toEqual(bytesOf(7));
  expect(requests.bytes).toBe(0);
});

test("a thousand requests that complete in time share one timer", async () => {
  const { requests, sent, clock } = open(10, 10);
  for (let i = 0; i < 1000; i++) {
    clock.pass(1);
    const response = requests.call(requestOf(), LATE_MS);
    requests.onResponse(sent[i]!.number, bytesOf(1));
    await response;
  }
  expect(clock.scheduled).toBeLessThanOrEqual(2);
});

test("a reply for a request that is still queued is ignored", async () => {
  const { requests, sent } = open(1, 1);
  const responses = [requestOf(), requestOf()].map((each) => requests.call(each, LATE_MS));
  requests.onPart(sent[0]!.number + 1, bytesOf(8));
  requests.onResponse(sent[0]!.number + 1, bytesOf(9));
  requests.onResponse(sent[0]!.number, bytesOf(1));
  requests.onResponse(sent[1]!.number, bytesOf(2));
  expect(await Promise.all(responses)).toEqual([bytesOf(1), bytesOf(2)]);
});
