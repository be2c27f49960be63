/** Tests that timestamps increase even if the node's clock is wrong, stands still or is set back. */
import { type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { HybridClock } from "./hybrid-clock.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;
/** Timestamp units per millisecond. */
const UNITS = 2048;

test("timestamps increase even when the clock stands still or goes back", () => {
  let milliseconds = 1000;
  const clock = new HybridClock(() => milliseconds);
  expect(clock.next()).toBe(1000 * UNITS);
  expect(clock.next()).toBe(1000 * UNITS + 1);
  milliseconds = 10;
  expect(clock.next()).toBe(1000 * UNITS + 2);
  milliseconds = 2000;
  expect(clock.next()).toBe(2000 * UNITS);
});

test("timestamps stay above merged ones, and are capped at the hard limit", () => {
  const clock = new HybridClock(() => 5);
  clock.merge(at(7_000_000));
  expect(clock.next()).toBe(7_000_001);
  clock.merge(TIMESTAMP_MAX);
  expect(clock.next()).toBe(TIMESTAMP_MAX);
});

/** TX-29. */
test("a timestamp that is in no log is admitted only slightly ahead of the node's clock, the shard's clock and the logs", () => {
  const clock = new HybridClock(() => 1000, 10_000);
  expect(clock.admits(at(11_000 * UNITS), at(0))).toBe(true);
  expect(clock.admits(at(11_000 * UNITS + 1), at(0))).toBe(false);
  expect(clock.admits(at(60_000 * UNITS), at(50_000 * UNITS))).toBe(true);
  expect(clock.admits(at(60_000 * UNITS + 1), at(50_000 * UNITS))).toBe(false);
  clock.merge(at(70_000 * UNITS));
  expect(clock.admits(at(80_000 * UNITS), at(0))).toBe(true);
  expect(clock.admits(at(80_000 * UNITS + 1), at(0))).toBe(false);
});

test("a past moment is counted from the latest known time, and is never before 1970", () => {
  const clock = new HybridClock(() => 1000);
  expect(clock.before(400)).toBe(600 * UNITS);
  clock.merge(at(5000 * UNITS));
  expect(clock.before(400)).toBe(4600 * UNITS);
  expect(clock.before(9000)).toBe(0);
});

test("returns whole milliseconds, never negative", () => {
  expect(new HybridClock(() => 1234.9).milliseconds()).toBe(1234);
  expect(new HybridClock(() => -5).milliseconds()).toBe(0);
});

test("clients that follow a node get no time below the timestamps of the logs", () => {
  const clock = new HybridClock(() => 1000);
  clock.merge(at(5000 * UNITS + 1));
  expect(clock.milliseconds()).toBe(5001);
});

test("after a clock was set far back, timestamps continue from the logs", () => {
  let milliseconds = 1e12;
  const clock = new HybridClock(() => milliseconds, 10_000);
  clock.merge(at(1000 * UNITS));
  expect(clock.next()).toBe(1e12 * UNITS);
  milliseconds = 2000;
  expect(clock.next()).toBe(2000 * UNITS);
});

test("a clock that a shard has rejected is ignored for a minute", () => {
  let elapsed = 0;
  const clock = new HybridClock(
    () => 1e12,
    10_000,
    () => elapsed,
  );
  expect(clock.next()).toBe(1e12 * UNITS);
  const logged = 0.99e12 * UNITS;
  clock.merge(at(logged));
  clock.doubt();
  expect(clock.next()).toBe(logged + 1);
  expect(clock.next()).toBe(logged + 2);
  elapsed = 60_000;
  expect(clock.next()).toBe(1e12 * UNITS);
});

test("while the logs are far ahead, time continues from them slowly, and not for long without a commit", () => {
  let elapsed = 0;
  const clock = new HybridClock(
    () => 1e12 + elapsed,
    10_000,
    () => elapsed,
  );
  const ahead = 1e12 + 3_600_000;
  clock.merge(at(ahead * UNITS + 1));
  elapsed = 2000;
  expect(clock.before(1000)).toBe((ahead + 500) * UNITS + 1);
  clock.merge(clock.next());
  elapsed = 600_000;
  expect(clock.milliseconds()).toBe(ahead + 1500 + 2000);
});
