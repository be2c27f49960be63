/** Tests how a node finds out that it has no room for more data. */
import { expect, test } from "vitest";
import { ResourceGuard } from "./resource-guard.ts";

const MIB = 2 ** 20;

test("a node near its memory or disk limit says what it is short of, until there is room", () => {
  const state = { now: 0, usedBytes: 89 * MIB, disk: undefined as string | undefined };
  const resources = new ResourceGuard({
    memoryPercent: 90,
    memory: () => ({ usedBytes: state.usedBytes, limitBytes: 100 * MIB }),
    disk: { shortage: () => state.disk },
    now: () => state.now,
  });
  expect(resources.shortage()).toBeUndefined();
  Object.assign(state, { now: 99, usedBytes: 91 * MIB });
  expect(resources.shortage()).toBeUndefined();
  expect(resources.shortage(MIB)).toMatch(/91 MiB of 100 MiB of memory, and limits.memoryPercent is 90$/);
  Object.assign(state, { now: 200, disk: "the disk is full" });
  expect(resources.shortage()).toMatch(/memory.*; the disk is full$/);
  Object.assign(state, { now: 300, usedBytes: MIB });
  expect(resources.shortage()).toBe("the disk is full");
  Object.assign(state, { now: 400, disk: undefined });
  expect(resources.shortage()).toBeUndefined();
});

test("this process has room by default", () => {
  expect(new ResourceGuard({ memoryPercent: 90, now: () => 0 }).shortage()).toBeUndefined();
  expect(new ResourceGuard({ memoryPercent: 0, now: () => 0 }).shortage()).toMatch(/of memory/);
});

test("UP-5: an upload is rejected once its pieces or its commit would not fit, with the limit", () => {
  const memory = () => ({ usedBytes: 40 * MIB, limitBytes: 100 * MIB });
  const guardOf = (memoryPercent: number) => new ResourceGuard({ memoryPercent, memory, now: () => 0 });
  expect(guardOf(90).uploadRefusal(20 * MIB, 20 * MIB)).toBeUndefined();
  expect(guardOf(90).uploadRefusal(MIB, 30 * MIB)).toMatch(
    /30 MiB of rows needs 61 MiB .* 40 MiB of 100 MiB/,
  );
  expect(guardOf(50).uploadRefusal(11 * MIB, 11 * MIB)).toContain("limits.memoryPercent is 50");
});

test("SH-24: memory that is retained has to stay below the percentage at which writes are refused", () => {
  const memory = () => ({ usedBytes: 80 * MIB, limitBytes: 100 * MIB });
  const resources = new ResourceGuard({
    memoryPercent: 90,
    memory,
    now: () => 0,
  });
  const fits = (mebibytes: number, isRetained: boolean) =>
    resources.hasMemoryFor({ heapBytes: 0, bufferBytes: mebibytes * MIB, isRetained });
  expect([fits(15, false), fits(15, true), fits(5, true)]).toEqual([true, false, true]);
});
