/** Tests at which timestamps a shard can be read, given the timestamps of the other shards (TX-34). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { SharedCommits } from "./shared-commits.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;

test("a commit that is not visible in the other shard is hidden here", () => {
  const shared = new SharedCommits(at(0));
  shared.note(at(10), [1]);
  shared.note(at(20), [1, 2]);
  shared.note(at(30), [2]);
  expect(shared.latestWith(1, at(20), at(40))).toBe(40);
  expect(shared.latestWith(1, at(19), at(40))).toBe(19);
  expect(shared.latestWith(1, at(9), at(40))).toBe(9);
  expect(shared.latestWith(1, at(9), at(5))).toBe(5);
  expect(shared.latestWith(2, at(20), at(40))).toBe(29);
  expect(shared.latestWith(3, at(1), at(40))).toBe(40);
});

test("commits may arrive out of timestamp order", () => {
  const shared = new SharedCommits(at(0));
  for (const timestamp of [30, 10, 20]) shared.note(at(timestamp), [1]);
  expect(shared.latestWith(1, at(5), at(40))).toBe(9);
  expect(shared.latestWith(1, at(10), at(40))).toBe(19);
});

test("before a checkpoint, any commit may have had a part in any shard", () => {
  const shared = new SharedCommits(at(100));
  expect(shared.latestWith(1, at(60), at(200))).toBe(60);
  expect(shared.latestWith(1, at(100), at(200))).toBe(200);
});

test("old commits are discarded, and are then assumed to exist", () => {
  const shared = new SharedCommits(at(0));
  for (let timestamp = 1; timestamp <= 10_000; timestamp++) shared.note(at(timestamp), [1]);
  expect(shared.latestWith(1, at(3), at(20_000))).toBe(3);
  expect(shared.latestWith(1, at(9000), at(20_000))).toBe(9000);
  expect(shared.latestWith(1, at(10_000), at(20_000))).toBe(20_000);
});

test("the highest timestamp among discarded commits counts, which need not be that of the last one", () => {
  const shared = new SharedCommits(at(0));
  shared.note(at(1_000_000), [1]);
  for (let timestamp = 1; timestamp <= 10_000; timestamp++) shared.note(at(timestamp), [1]);
  expect(shared.latestWith(1, at(500_000), at(2_000_000))).toBe(500_000);
  expect(shared.latestWith(1, at(1_000_000), at(2_000_000))).toBe(2_000_000);
});
