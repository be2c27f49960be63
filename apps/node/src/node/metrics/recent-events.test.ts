import { expect, test } from "vitest";
import { RecentEvents } from "./recent-events.ts";

test("the rate covers ten finished seconds, and the quantiles a minute", () => {
  let now = 0;
  const events = new RecentEvents(
    () => now,
    () => 0,
  );
  expect([events.rate(), events.quantiles()]).toEqual([0, null]);
  for (let milliseconds = 1; milliseconds <= 100; milliseconds++) events.record(milliseconds);
  events.recordRefusal();
  expect(events.rate()).toBe(0);
  const { p50, p95, p99, max } = events.quantiles()!;
  for (const ratio of [p50 / 50, p95 / 95, p99 / 99, max / 100])
    expect(Math.abs(ratio - 1)).toBeLessThan(0.012);
  const at = (second: number) => {
    now = second * 1000;
    return [events.rate(), events.quantiles()?.max];
  };
  expect([2, 10, 11, 60].map(at)).toEqual([
    [50, max],
    [10, max],
    [0, max],
    [0, undefined],
  ]);
});
