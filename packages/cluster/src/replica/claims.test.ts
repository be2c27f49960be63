/** Tests the claims that a leader makes for a transaction that loses twice or waits for locks (TX-50). */
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { change, cities, merge, TableLog, writeOf } from "../../test/table-log.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { KeyOperation } from "../shard/transaction.ts";
import type { Certification } from "./certifications.ts";
import { Claims } from "./claims.ts";

const ROW = change(cities([1]));

let births = 0;
/** Each call of the result makes another attempt of the transaction with this token. */
const transaction =
  (token: number, operation: KeyOperation, written: string, ...read: readonly string[]) =>
  (kind: Certification["kind"] = "commit") =>
    ({
      kind,
      id: { birth: ++births, random: token, home: 0 },
      request: {
        proposed: births,
        reads: read.map((key) => ({ key })),
        ranges: [],
        writes: [writeOf(operation, written)],
      },
    }) as unknown as Certification;

const READER = 1;
const reader = transaction(READER, ROW, "table", "table");
const writer = transaction(2, ROW, "table");
const refusedBy = (reason: object) =>
  ({ kind: "aborted", reason: { kind: "refused", reason } }) as ShardStatus;
const refusedAt = (key: string) => refusedBy({ kind: "conflict", conflict: "read-write", key });
const REFUSED = refusedAt("table");
const PREPARED = { kind: "prepared" } as ShardStatus;

function setUp() {
  const [runtime, log] = [new ManualRuntime(), new TableLog(LATEST_VERSION)];
  log.commit(ROW);
  return { runtime, log, claims: new Claims(runtime, { machine: log.machine, until: undefined as never }) };
}

/** A reader that was refused twice, 100 ms apart, and a writer that waits for it. */
async function starved() {
  const { claims, log, runtime } = setUp();
  claims.noteResult(reader(), REFUSED);
  expect(claims.obstacleTo(writer())).toBeUndefined();
  await runtime.pass(100);
  claims.noteResult(reader(), REFUSED);
  let isWaiting = true;
  void claims.waitForRelease(claims.obstacleTo(writer())!.holder.random).then((hasEnded) => {
    isWaiting = !hasEnded;
  });
  const waitsAfter = async (milliseconds: number) => {
    await runtime.pass(0);
    await runtime.pass(milliseconds);
    return isWaiting;
  };
  return { claims, log, waitsAfter };
}

test("only the writers of that table wait, and only until the reader commits", async () => {
  const { claims, waitsAfter } = await starved();
  expect(claims.obstacleTo(transaction(3, ROW, "other")())).toBeUndefined();
  expect(claims.obstacleTo(reader())).toBeUndefined();
  expect(await waitsAfter(100)).toBe(true);
  claims.noteResult(reader(), PREPARED);
  expect(await waitsAfter(200)).toBe(true);
  claims.noteResult(reader(), { kind: "committed" } as ShardStatus);
  expect(await waitsAfter(0)).toBe(false);
  expect(claims.obstacleTo(writer())).toBeUndefined();
});

test("a reader that does not return delays writes by little more than two of its attempts", async () => {
  const { waitsAfter } = await starved();
  expect([await waitsAfter(249), await waitsAfter(2)]).toEqual([true, false]);
});

test("an attempt that is refused for another reason does not prolong the claim to a second", async () => {
  for (const status of [
    refusedAt("other"),
    { kind: "aborted", reason: { kind: "timeout" } } as ShardStatus,
  ]) {
    const { claims, waitsAfter } = await starved();
    await waitsAfter(100);
    claims.noteResult(reader(), status);
    expect([await waitsAfter(249), await waitsAfter(2)]).toEqual([true, false]);
  }
});

test("the claim ends when another shard commits the prepared claimant, but not when it aborts it", async () => {
  const { claims, log, waitsAfter } = await starved();
  const prepare = async () => {
    const id = { birth: ++births + 1000, random: READER, home: 1 };
    const prepared = log.prepare(ROW).id;
    // The log's helper chooses its own ids.
    const statusOf = log.machine.statusOf.bind(log.machine);
    log.machine.statusOf = (asked) => statusOf(asked === id ? prepared : asked);
    await waitsAfter(100);
    claims.noteResult({ ...reader(), id }, PREPARED);
    return prepared;
  };
  log.apply({
    kind: "decide",
    id: await prepare(),
    outcome: { kind: "aborted", reason: { kind: "recovery" } },
  });
  claims.review();
  const id = await prepare();
  claims.review();
  expect(await waitsAfter(0)).toBe(true);
  log.decide(id);
  claims.review();
  expect(await waitsAfter(0)).toBe(false);
});

test("a reader that keeps failing delays a write by at most a second", async () => {
  const { claims, waitsAfter } = await starved();
  for (let attempt = 0; attempt < 9; attempt++) {
    expect(await waitsAfter(100)).toBe(true);
    claims.noteResult(reader(), REFUSED);
  }
  expect(await waitsAfter(101)).toBe(false);
});

test("refusals that are far apart hold nothing back", async () => {
  const { claims, runtime } = setUp();
  for (let attempt = 0; attempt < 3; attempt++) {
    claims.noteResult(reader(), REFUSED);
    expect(claims.obstacleTo(writer())).toBeUndefined();
    await runtime.pass(1001);
  }
});

test("neither a repeated request nor attempts with different tokens make a claim", () => {
  const { claims } = setUp();
  const repeated = reader();
  for (const attempt of [repeated, repeated, transaction(5, ROW, "table", "table")()])
    claims.noteResult(attempt, REFUSED);
  expect(claims.obstacleTo(writer())).toBeUndefined();
});

test("a writer that has lost too is left to the advisory locks", async () => {
  const { claims } = await starved();
  claims.noteResult(writer(), REFUSED);
  expect(claims.obstacleTo(writer())).toBeUndefined();
});

test("of two commits that wait for the same locks, the older one goes first", () => {
  const { claims, log } = setUp();
  const obstacle = { holder: log.prepare(ROW).id, key: "table" };
  const [older, younger] = [3, 4].map((token) => transaction(token, ROW, "table")("prepare"));
  for (const each of [younger!, older!]) claims.noteWait(each, obstacle);
  expect([claims.obstacleTo(older!)?.key, claims.obstacleTo(younger!)?.key]).toEqual([undefined, "table"]);
});

test("a commit that waits for locks holds back only those that take locks, and only while it waits", () => {
  const { claims, log } = setUp();
  const waiting = transaction(3, merge(cities([2])), "table")();
  claims.noteWait(waiting, { holder: log.prepare(ROW).id, key: "table" });
  expect([claims.obstacleTo(writer()), claims.extraWaitMs(waiting.id)]).toEqual([undefined, 0]);
  expect(claims.obstacleTo(writer("prepare"))?.key).toBe("table");
  expect(claims.obstacleTo(transaction(4, ROW, "other", "table")("prepare"))?.key).toBe("table");
  expect(claims.extraWaitMs(waiting.id)).toBe(1000);
  claims.noteResult(waiting, refusedBy({ kind: "busy", key: "table" }));
  expect(claims.obstacleTo(writer("prepare"))).toBeUndefined();
});

test("a commit is compared with a bounded number of claims", () => {
  const { claims } = setUp();
  for (let i = 0; i < 100; i++) {
    const loser = transaction(10 + i, ROW, `key ${i}`, `key ${i}`);
    for (const attempt of [loser(), loser()]) claims.noteResult(attempt, refusedAt(`key ${i}`));
  }
  let comparisons = 0;
  const commit = writer();
  const writes = () => ++comparisons && commit.request.writes;
  const request = Object.defineProperty({ ...commit.request }, "writes", { get: writes });
  claims.obstacleTo({ ...commit, request });
  expect(comparisons).toBe(16);
});
