import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { CommitHistory } from "./commit-history.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;

test("only an entry that this replica has proposed since a moment bounds the commits before it", () => {
  const history = new CommitHistory(at(0));
  history.noteCertification(at(10)).reachedAfter = 1;
  history.noteCertification(at(20));
  history.noteCertification(at(30)).reachedAfter = 3;
  const limits = [1, 2, 3, 4].map((time) => history.markAfter(time, 5).committedUpTo);
  expect(limits).toEqual([0, 20, 20, 30]);
});

test("a decision counts from its prepare on", () => {
  const history = new CommitHistory(at(0));
  history.noteCertification(at(10)).reachedAfter = 1;
  history.noteCertification(at(20)).reachedAfter = 2;
  history.noteDecision(at(10), at(50));
  expect([1, 2, 3].map((time) => history.markAfter(time, 5).committedUpTo)).toEqual([0, 50, 50]);
});

test("a long history errs towards later commits, and stays exact for the recent ones", () => {
  const history = new CommitHistory(at(0));
  for (let time = 1; time <= 10_000; time++) history.noteCertification(at(time)).reachedAfter = time;
  for (let time = 1; time <= 10_000; time += 7) {
    const excess = history.markAfter(time, 10_001).committedUpTo - (time - 1);
    expect(excess).toBeGreaterThanOrEqual(0);
    expect(excess).toBeLessThanOrEqual(time > 9500 ? 0 : 10_000 - time);
  }
});
