/** Tests the history of the latest commits: their order, their keys, and what happens when it is full. */
import { expect, test } from "vitest";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { WriteEntry } from "../isolation/write-set.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { DEFAULT_POLICY } from "../transaction/options.ts";
import { CommitHistory, committedOf, historyLimitsOf } from "./commit-history.ts";

function deleted(...keys: readonly string[]): Entry[] {
  return keys.map((key) => new WriteEntry(key, { kind: "delete" }, undefined, DEFAULT_POLICY));
}

function recordAll(history: CommitHistory, ...commits: readonly (readonly string[])[]): void {
  commits.forEach((keys, index) => {
    for (const key of keys) history.add((index + 1) as CommitTimestamp, key, undefined);
  });
}

test("the latest commits are listed oldest first, each with its own keys", () => {
  const history = new CommitHistory(historyLimitsOf(2), 0 as CommitTimestamp);
  recordAll(history, ["a", "b", "c"], ["d"], ["e"], ["f", "g"], ["h"]);
  expect([...history].map(({ timestamp, keys }) => [timestamp, ...keys])).toEqual([
    [4, "f", "g"],
    [5, "h"],
  ]);
  expect([...history].map(({ values }) => values.length)).toEqual([2, 1]);
  expect(history.forgottenUpTo).toBe(3);
});

test("while the history has room, it holds all commits since the store was opened", () => {
  const history = new CommitHistory(historyLimitsOf(10), 7 as CommitTimestamp);
  expect([history.forgottenUpTo, ...history]).toEqual([7]);
  history.add(8 as CommitTimestamp, "a", undefined);
  expect(history.forgottenUpTo).toBe(7);
});

test("the latest commits survive a commit with hundreds of keys and many commits after it", () => {
  const history = new CommitHistory(historyLimitsOf(3), 0 as CommitTimestamp);
  const many = Array.from({ length: 300 }, (_, i) => `key ${i}`);
  recordAll(history, ["a"], many, ["b"], many);
  expect([...history].map(({ keys }) => keys)).toEqual([many, ["b"], many]);
  recordAll(history, ...Array.from({ length: 1000 }, (_, i) => [`x ${i}`, "y"]));
  expect([...history].map(({ keys }) => keys)).toEqual([997, 998, 999].map((i) => [`x ${i}`, "y"]));
});

test("exactly the latest commits are listed, wherever its segments end", () => {
  const history = new CommitHistory(historyLimitsOf(100), 0 as CommitTimestamp);
  for (let i = 1; i <= 300; i++) {
    history.add((2 * i) as CommitTimestamp, "a", undefined);
    const forgotten = Math.max(0, i - 100);
    expect(history.forgottenUpTo).toBe(2 * forgotten);
    expect([...history].map(({ timestamp }) => timestamp)).toEqual(
      Array.from({ length: i - forgotten }, (_, at) => 2 * (forgotten + at + 1)),
    );
  }
});

test("with a capacity of 0, each commit is dropped immediately", () => {
  const history = new CommitHistory(historyLimitsOf(0), 0 as CommitTimestamp);
  recordAll(history, ["a"]);
  expect([...history]).toEqual([]);
  expect(history.forgottenUpTo).toBe(1);
});

test("writes that were dropped are not part of the commit", () => {
  const [kept, dropped] = deleted("a", "b");
  dropped!.isDropped = true;
  expect(committedOf(1 as CommitTimestamp, [dropped!, kept!]).keys).toEqual(["a"]);
});
