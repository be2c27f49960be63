/** Tests that the history returns the value that a shard's clock had some time ago, or an earlier one. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ClockHistory } from "./clock-history.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;

test("returns the clock's value at that time or earlier, and nothing from before the history began", () => {
  const history = new ClockHistory(100);
  for (let now = 0; now <= 1000; now += 10) history.note(at(now * 7), now);
  expect(history.ago(0, 1000)).toBe(7000);
  expect(history.ago(15, 1000)).toBe(980 * 7);
  expect(history.ago(100, 1000)).toBe(900 * 7);
  expect(new ClockHistory(100).ago(0, 5)).toBe(0);
  const young = new ClockHistory(100);
  young.note(at(5), 50);
  expect(young.ago(60, 100)).toBe(0);
});

test("after a pause longer than the span, the last clock before the pause is kept", () => {
  const history = new ClockHistory(100);
  history.note(at(1), 0);
  history.note(at(2), 10);
  history.note(at(3), 5000);
  expect(history.ago(100, 5000)).toBe(2);
});
