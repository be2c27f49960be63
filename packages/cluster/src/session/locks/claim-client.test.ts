/** Tests for how long a client requests its claims (TX-56). */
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
  client.noteConflict(1000);
  void client.take(former as never);
  await runtime.pass(1400 + 2000);
  void client.current!.renewAgainst(holderOfClaim(8, 0));
  expect(requests).toMatchObject([
    { keys: ["k"], holdMs: 2500 },
    { keys: ["k"], holdMs: 500 },
  ]);
});

test.each([
  ["conflict", ["t"]],
  ["busy", []],
] as const)("claims that end in %s lead to a claim of the tables %j", async (refusal, keys) => {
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
  for (let attempt = 0; attempt < 4; attempt++) {
    client.noteConflict(10, refusal);
    await client.take(former as never);
  }
  expect(requests.at(-1)!.keys).toEqual(keys);
});

test("only the sixth claim has the prefix of keys that vary, which splits no character", async () => {
  const requests: ClaimRequest[] = [];
  const ask = async (_: number, { request }: { request: ClaimRequest }) => requests.push(request);
  const host = { runtime: new ManualRuntime(), clock: { next: () => 1 }, randomId: () => 7, shards: { ask } };
  const client = new ClaimClient(host as never);
  for (const emoji of "😀😁😂😃😄😅") {
    const reads = [{ key: "head" }, { key: `bucket/${emoji}` }];
    client.noteConflict(10);
    await client.take({
      isolation: "serializable",
      followKeys: () => ({ shardsOf: () => [0] }),
      validations: () => [[0, { reads, ranges: [] }]],
      writes: { entries: [] },
    } as never);
  }
  const lows = requests.map(({ ranges }) => ranges.map(({ low }) => low));
  expect(lows).toEqual([[], [], [], [], [], ["bucket/"]]);
});
