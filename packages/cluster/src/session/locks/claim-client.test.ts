/** Tests what a client claims, and for how long (TX-56). */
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
  const host = { runtime, clock: { next: () => 1 }, shards: { ask } };
  const former = {
    isolation: "serializable",
    followKeys: () => ({}),
    validations: () => [[0, { reads: [{ key: "k" }], ranges: [] }]],
    writes: { entries: [] },
  };
  const client = new ClaimClient(host as never, 7);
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
  const host = { runtime: new ManualRuntime(), clock: { next: () => 1 }, shards: { ask } };
  const former = {
    isolation: "serializable",
    followKeys: () => ({}),
    validations: () => [[0, { reads: [], ranges: [], rows: [{ key: "t", keyColumn: "id", rows: [1] }] }]],
    writes: { entries: [] },
  };
  const client = new ClaimClient(host as never, 7);
  await client.take(former as never, { scope, holdMs: 500 });
  expect(requests.at(-1)!.keys).toEqual(keys);
});

test("the prefix of keys that vary is claimed only when planned, and splits no character", async () => {
  const requests: ClaimRequest[] = [];
  const ask = async (_: number, { request }: { request: ClaimRequest }) => requests.push(request);
  const host = { runtime: new ManualRuntime(), clock: { next: () => 1 }, shards: { ask } };
  const client = new ClaimClient(host as never, 7);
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

test("a claim is requested only after the release of the previous one, which has the same token", async () => {
  const runtime = new ManualRuntime();
  const holds: number[] = [];
  const ask = (_: number, { request }: { request: ClaimRequest }) => {
    holds.push(request.holdMs);
    return new Promise((resolve) => runtime.schedule(10, () => resolve({ kind: "valid" })));
  };
  const client = new ClaimClient({ runtime, clock: { next: () => 1 }, shards: { ask } } as never, 7);
  const former = {
    isolation: "serializable",
    followKeys: () => ({}),
    validations: () => [[0, { reads: [{ key: "k" }], ranges: [] }]],
    writes: { entries: [] },
  };
  void client.take(former as never, { scope: "rows", holdMs: 500 });
  await runtime.pass(10);
  expect(client.end()).toEqual({ holdMs: 500, usedMs: 10 });
  void client.take(former as never, { scope: "rows", holdMs: 600 });
  await runtime.pass(0);
  expect(holds).toEqual([500, 0]);
  await runtime.pass(10);
  expect(holds).toEqual([500, 0, 600]);
});
