/** Tests when, and for how long, row writes wait for a transaction that uses their whole table (TX-50). */
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { change, cities, merge, TableLog, writeOf } from "../../test/table-log.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { KeyOperation } from "../shard/transaction.ts";
import type { Certification } from "./certifications.ts";
import { Claims } from "./claims.ts";

const ROW = change(cities([1]));

const attempt = (operation: KeyOperation, written: string, ...read: readonly string[]) =>
  ({
    kind: "commit",
    id: { birth: 1, random: 0, home: 0 },
    request: { reads: read.map((key) => ({ key })), ranges: [], writes: [writeOf(operation, written)] },
  }) as unknown as Certification;

const READER = attempt(ROW, "table", "table");
const WRITER = attempt(ROW, "table");
const refusedAt = (key: string) =>
  ({
    kind: "aborted",
    reason: { kind: "refused", reason: { kind: "conflict", conflict: "read-write", key } },
  }) as ShardStatus;
const REFUSED = refusedAt("table");

function setUp() {
  const [runtime, log] = [new ManualRuntime(), new TableLog(LATEST_VERSION)];
  log.commit(ROW);
  return { runtime, log, claims: new Claims(runtime, log) };
}

/** A reader that was refused twice, 100 ms apart, and a writer that waits for it. */
async function starved() {
  const { claims, log, runtime } = setUp();
  claims.note(READER, REFUSED);
  expect(claims.admit(WRITER)).toBeUndefined();
  await runtime.pass(100);
  claims.note(READER, REFUSED);
  let isWaiting = true;
  void claims.admit(WRITER)!.released.then(() => {
    isWaiting = false;
  });
  const waitsAfter = (milliseconds: number) => runtime.pass(milliseconds).then(() => isWaiting);
  return { claims, log, waitsAfter };
}

test("only the row writes of that table wait, and only until the reader commits", async () => {
  const { claims, waitsAfter } = await starved();
  expect([claims.admit(attempt(ROW, "other")), claims.admit(READER)]).toEqual([undefined, undefined]);
  expect(await waitsAfter(100)).toBe(true);
  claims.note(READER, { kind: "prepared" } as ShardStatus);
  expect(await waitsAfter(200)).toBe(true);
  claims.note(READER, { kind: "committed" } as ShardStatus);
  expect(await waitsAfter(0)).toBe(false);
  expect(claims.admit(WRITER)).toBeUndefined();
});

test("a reader that does not return delays writes by little more than two of its attempts", async () => {
  const { waitsAfter } = await starved();
  expect([await waitsAfter(249), await waitsAfter(2)]).toEqual([true, false]);
});

test("an attempt that is refused for another reason does not prolong the hold to a second", async () => {
  for (const status of [
    refusedAt("other"),
    { kind: "aborted", reason: { kind: "timeout" } } as ShardStatus,
  ]) {
    const { claims, waitsAfter } = await starved();
    claims.admit(READER);
    await waitsAfter(100);
    claims.note(READER, status);
    expect([await waitsAfter(249), await waitsAfter(2)]).toEqual([true, false]);
  }
});

test("the hold ends when another shard commits the prepared claimant, but not when it aborts it", async () => {
  const { claims, log, waitsAfter } = await starved();
  const prepare = async () => {
    const { id } = log.prepare(ROW);
    await waitsAfter(100);
    claims.note({ ...READER, id }, { kind: "prepared" } as ShardStatus);
    return id;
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
    claims.note(READER, REFUSED);
  }
  expect(await waitsAfter(101)).toBe(false);
});

test("refusals that are far apart hold nothing back", async () => {
  const { claims, runtime } = setUp();
  for (let attempt = 0; attempt < 3; attempt++) {
    claims.note(READER, REFUSED);
    expect(claims.admit(WRITER)).toBeUndefined();
    await runtime.pass(1001);
  }
});

test("of two claimants that are each other's rivals, the earlier one goes first", async () => {
  const { claims } = await starved();
  const writes = [writeOf(ROW, "other"), writeOf(ROW, "table")];
  const [earlier, later] = [READER, attempt(ROW, "other", "other")].map((each) => ({
    ...each,
    request: { ...each.request, writes },
  }));
  claims.note(later!, refusedAt("other"));
  claims.admit(attempt(ROW, "other"));
  claims.note(later!, refusedAt("other"));
  expect([claims.admit(earlier!)?.key, claims.admit(later!)?.key]).toEqual([undefined, "table"]);
});

test("a transaction that waits for the locks of row writers holds back only those that take locks", () => {
  const { claims, log } = setUp();
  const holder = log.prepare(ROW).id;
  expect(claims.extendWait(attempt(merge(cities([2])), "table"), { holder, key: "table" })).toBe(1000);
  expect(claims.admit(WRITER)).toBeUndefined();
  expect(claims.admit({ ...WRITER, kind: "prepare" })).toBeDefined();
  expect(claims.extendWait(WRITER, { holder, key: "table" })).toBe(0);
});

test("a commit is not compared with the claims on other keys", () => {
  const { claims } = setUp();
  for (let i = 0; i < 100; i++) claims.note(attempt(ROW, `key ${i}`, `key ${i}`), refusedAt(`key ${i}`));
  let comparisons = 0;
  const writes = () => ++comparisons && WRITER.request.writes;
  const request = Object.defineProperty({ ...WRITER.request }, "writes", { get: writes });
  claims.admit({ ...WRITER, request });
  claims.note({ ...WRITER, request }, { kind: "committed" } as ShardStatus);
  expect(comparisons).toBeLessThan(10);
});
