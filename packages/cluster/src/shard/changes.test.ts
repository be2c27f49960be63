/**
 * Tests which commits of a shard a watch receives (TX-28), and how many versions are examined to find them.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test, vi } from "vitest";
import { ShardDriver } from "../../test/shard-driver.ts";
import { changesAfter } from "./changes.ts";
import { ShardStateMachine } from "./state-machine.ts";

const ALL = { low: "", high: undefined, isHighIncluded: false };

/** The keys that changed after `after`, by commit. */
function told(machine: ShardStateMachine, after: CommitTimestamp, range = ALL) {
  const result = changesAfter(machine, after, range);
  if (result.kind !== "changes") throw new Error(result.kind);
  return result.commits.map(({ changes }) => changes.map(({ key }) => key));
}

test("a watch examines only new versions, however many keys there are", () => {
  const shard = new ShardDriver(0);
  for (let i = 0; i < 100; i++) shard.commit({ puts: { [`key/${i}`]: "old" } });
  const { clock, versions } = shard.machine;
  const walk = vi.spyOn(versions, "chainsIn");
  shard.commit({ puts: { "key/7": "new", other: "new" } });
  expect(told(shard.machine, clock)).toEqual([["key/7", "other"]]);
  expect(told(shard.machine, clock, { low: "l", high: undefined, isHighIncluded: false })).toEqual([
    ["other"],
  ]);
  expect(walk).not.toHaveBeenCalled();
});

test("a restored shard reports the same changes, including those from before the checkpoint", () => {
  const shard = new ShardDriver(0);
  shard.commit({ puts: { a: "1" } });
  const { clock } = shard.machine;
  for (const value of ["2", "3"]) shard.commit({ puts: { a: value, [value]: value } });
  const restored = new ShardStateMachine(0, shard.machine.checkpoint());
  const expected = [
    ["2", "a"],
    ["3", "a"],
  ];
  expect(told(shard.machine, clock)).toEqual(expected);
  expect(told(restored, clock)).toEqual(expected);
  shard.machine = restored;
  shard.commit({ puts: { b: "4" } });
  expect(told(restored, clock)).toEqual([...expected, ["b"]]);
});

test("a commit that is decided late is reported in timestamp order", () => {
  const shard = new ShardDriver(1);
  const { clock } = shard.machine;
  const id = { birth: 50, random: 0, home: 0 };
  shard.prepare({ id, puts: { late: "1" } });
  shard.commit({ puts: { early: "1" } });
  expect(told(shard.machine, clock)).toEqual([]);
  shard.decide(id, shard.machine.preparedAs(id)!.timestamp);
  expect(told(shard.machine, clock)).toEqual([["late"], ["early"]]);
});

test("a response with large values has only the first commits, and the next request gets the rest", () => {
  const shard = new ShardDriver(0);
  const large = "x".repeat(600_000);
  for (const text of ["a", "b", "c", "d", "e"]) shard.commit({ puts: { k: text + large, [text]: text } });
  const told: string[][] = [];
  let after = 0 as CommitTimestamp;
  for (;;) {
    const result = changesAfter(shard.machine, after, { low: "", high: undefined, isHighIncluded: false });
    if (result.kind !== "changes" || result.commits.length === 0) break;
    told.push(result.commits.map(({ changes }) => changes.map(({ key }) => key).join()));
    after = result.upTo;
  }
  expect(told).toEqual([["a,k", "b,k"], ["c,k", "d,k"], ["e,k"]]);
  expect(after).toBe(shard.machine.watermark);
});
