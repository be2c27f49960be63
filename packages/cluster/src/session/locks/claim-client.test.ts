/** Tests what a client claims, and for how long (TX-56). */
import { contains } from "@khonsu/core/isolation";
import { SEQUENCES } from "@khonsu/core/tables";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../../test/manual-runtime.ts";
import { type ClaimRequest, holderOfClaim } from "../../ports/claim-request.ts";
import { ClaimClient } from "./claim-client.ts";

test("a renewal keeps the end of a claim that had to wait for earlier writers", async () => {
  const runtime = new ManualRuntime();
  const requests: ClaimRequest[] = [];
  const ask = (_: number, { request }: { request: ClaimRequest }) => {
    requests.push(request);
    return new Promise((resolve) => runtime.schedule(1400, () => resolve({ kind: "valid" })));
  };
  const host = { runtime, clock: { next: () => 1 }, randomId: () => 7, shards: { ask } };
  const former = {
    isolation: "serializable",
    followKeys: () => ({}),
    validations: () => [[0, { reads: [{ key: "k" }], ranges: [] }]],
    writes: { entries: [] },
  };
  const client = new ClaimClient(host as never);
  void client.take(former as never, { scope: "rows", holdMs: 2500 });
  await runtime.pass(1400 + 2000);
  void client.current!.renewAgainst(holderOfClaim(8, 0));
  expect(requests).toMatchObject([
    { keys: ["k"], holdMs: 2500 },
    { keys: ["k"], holdMs: 500 },
  ]);
});

test.each([
  ["tables", ["t"]],
  ["rows", []],
] as const)("a claim of %s names the tables %j", async (scope, keys) => {
  const requests: ClaimRequest[] = [];
  const ask = async (_: number, { request }: { request: ClaimRequest }) => requests.push(request);
  const host = { runtime: new ManualRuntime(), clock: { next: () => 1 }, randomId: () => 7, shards: { ask } };
  const former = {
    isolation: "serializable",
    followKeys: () => ({}),
    validations: () => [[0, { reads: [], ranges: [], rows: [{ key: "t", keyColumn: "id", rows: [1] }] }]],
    writes: { entries: [] },
  };
  const client = new ClaimClient(host as never);
  await client.take(former as never, { scope, holdMs: 500 });
  expect(requests.at(-1)!.keys).toEqual(keys);
});

test("the prefix of keys that vary is claimed only when planned, and splits no character", async () => {
  const requests: ClaimRequest[] = [];
  const ask = async (_: number, { request }: { request: ClaimRequest }) => requests.push(request);
  const host = { runtime: new ManualRuntime(), clock: { next: () => 1 }, randomId: () => 7, shards: { ask } };
  const client = new ClaimClient(host as never);
  for (const emoji of "😀😁😂😃😄😅") {
    const reads = [{ key: "head" }, { key: `bucket/${emoji}` }];
    const scope = emoji === "😅" ? "prefix" : "tables";
    await client.take(
      {
        isolation: "serializable",
        followKeys: () => ({ shardsOf: () => [0] }),
        validations: () => [[0, { reads, ranges: [] }]],
        writes: { entries: [] },
      } as never,
      { scope, holdMs: 500 },
    );
  }
  const lows = requests.map(({ ranges }) => ranges.map(({ low }) => low));
  expect(lows).toEqual([[], [], [], [], [], ["bucket/"]]);
});

test("a claim on all keys does not hold back the claimant's own reservation of a sequence", async () => {
  const requests: ClaimRequest[] = [];
  const ask = async (_: number, { request }: { request: ClaimRequest }) => requests.push(request);
  const host = { runtime: new ManualRuntime(), clock: { next: () => 1 }, randomId: () => 7, shards: { ask } };
  const client = new ClaimClient(host as never);
  for (const key of ["apples", "pears"]) {
    const former = {
      isolation: "serializable",
      followKeys: () => ({ shardsOf: () => [0] }),
      validations: () => [[0, { reads: [{ key }], ranges: [] }]],
      writes: { entries: [] },
    };
    await client.take(former as never, { scope: "prefix", holdMs: 500 });
  }
  const isClaimed = (key: string) => requests.at(-1)!.ranges.some((range) => contains(range, key));
  expect(["figs", SEQUENCES, "plums"].map(isClaimed)).toEqual([true, false, true]);
});

test.each([false, true])("a claim is released once and counts until then; early: %s", async (isEarly) => {
  const runtime = new ManualRuntime();
  const holds: number[] = [];
  const ask = async (_: number, { request }: { request: ClaimRequest }) => holds.push(request.holdMs);
  const host = { runtime, clock: { next: () => 1 }, randomId: () => 7, shards: { ask } };
  const client = new ClaimClient(host as never);
  const former = {
    isolation: "serializable",
    followKeys: () => ({}),
    validations: () => [[0, { reads: [{ key: "k" }], ranges: [] }]],
    writes: { entries: [] },
  };
  await client.take(former as never, { scope: "rows", holdMs: 500 });
  await runtime.pass(10);
  if (isEarly) client.release();
  await runtime.pass(20);
  const usedMs = isEarly ? 10 : 30;
  expect(client.finishAttempt()).toEqual({ holdMs: 500, usedMs, wasReleasedEarly: isEarly });
  expect(client.finishAttempt()).toBeUndefined();
  await runtime.pass(0);
  expect(holds).toEqual([500, 0]);
});
