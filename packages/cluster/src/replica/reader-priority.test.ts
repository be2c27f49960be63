/** Tests when, and for how long, row writes wait for a transaction that reads their whole table (TX-33). */
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { ReaderPriority } from "./reader-priority.ts";

const transaction = (written: string, ...read: readonly string[]) =>
  ({
    reads: read.map((key) => ({ key })),
    writes: [{ key: written, operation: { kind: "rows" } }],
  }) as unknown as ShardTransaction;

const READER = transaction("t", "t");
const REFUSED = {
  kind: "aborted",
  reason: { kind: "refused", reason: { kind: "conflict", conflict: "read-write", key: "t" } },
} as ShardStatus;

/** A reader that was refused twice, 100 ms apart, and a writer that waits for it. */
async function starved() {
  const runtime = new ManualRuntime();
  const priority = new ReaderPriority(runtime);
  priority.note(READER, REFUSED);
  expect(priority.admit(transaction("t"))).toBeUndefined();
  await runtime.pass(100);
  priority.note(READER, REFUSED);
  let isWaiting = true;
  void priority.admit(transaction("t"))!.then(() => {
    isWaiting = false;
  });
  const waitsAfter = (milliseconds: number) => runtime.pass(milliseconds).then(() => isWaiting);
  return { priority, waitsAfter };
}

test("only the row writes of that table wait, and only until the reader commits", async () => {
  const { priority, waitsAfter } = await starved();
  expect([priority.admit(transaction("other")), priority.admit(READER)]).toEqual([undefined, undefined]);
  expect(await waitsAfter(100)).toBe(true);
  priority.note(READER, { kind: "prepared" } as ShardStatus);
  expect(await waitsAfter(200)).toBe(true);
  priority.note(READER, { kind: "committed" } as ShardStatus);
  expect(await waitsAfter(0)).toBe(false);
  expect(priority.admit(transaction("t"))).toBeUndefined();
});

test("a reader that does not return delays writes by little more than two of its attempts", async () => {
  const { waitsAfter } = await starved();
  expect([await waitsAfter(249), await waitsAfter(2)]).toEqual([true, false]);
});

test("a reader that keeps failing delays a write by at most a second", async () => {
  const { priority, waitsAfter } = await starved();
  for (let attempt = 0; attempt < 9; attempt++) {
    expect(await waitsAfter(100)).toBe(true);
    priority.note(READER, REFUSED);
  }
  expect(await waitsAfter(101)).toBe(false);
});

test("refusals that are far apart hold nothing back", async () => {
  const runtime = new ManualRuntime();
  const priority = new ReaderPriority(runtime);
  for (let attempt = 0; attempt < 3; attempt++) {
    priority.note(READER, REFUSED);
    expect(priority.admit(transaction("t"))).toBeUndefined();
    await runtime.pass(1001);
  }
});
