/** Tests which readings of a node's wall clock are ignored (TX-29). Timestamps are whole days here. */
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { BoundedClock } from "./bounded-clock.ts";

const YEAR = 365;

function openDate() {
  const clock = { days: 0 };
  const date = new BoundedClock(() => clock.days, 1, YEAR);
  return { clock, date };
}

test("a date more than a year ahead of the logs is ignored, and time continues from the logs", () => {
  const { clock, date } = openDate();
  expect(date.of(1000 + YEAR + 1, 1000)).toBe(1000);
  clock.days = 20;
  expect(date.of(9000, 1000)).toBe(1020);
  expect(date.of(9000, 1500)).toBe(1500);
  expect(date.of(1400, 1500)).toBe(1400);
});

test("a clock that jumps repeatedly gets no further than a year past its latest credible date", () => {
  const { clock, date } = openDate();
  expect(date.of(1000 + YEAR, 1000)).toBe(1000 + YEAR);
  for (let i = 0; i < 3; i++) expect([date.of(9000, 1000), date.of(2, 1000)]).toEqual([1000 + YEAR, 2]);
  clock.days = 1;
  expect(date.of(1001 + 2 * YEAR, 1000)).toBe(1001 + 2 * YEAR);
});

test("a correct date is accepted however long nothing is written", () => {
  const { clock, date } = openDate();
  for (const days of [0, 300, 600, 5000]) {
    clock.days = days;
    expect(date.of(1000 + days, 1000)).toBe(1000 + days);
  }
});

test("a new cluster starts with any date that a timestamp can represent", () => {
  const { date } = openDate();
  expect(date.of(TIMESTAMP_MAX, 0)).toBe(TIMESTAMP_MAX);
  expect(date.of(TIMESTAMP_MAX + 1, 0)).toBe(0);
  expect(date.of(5000, 1000)).toBe(1000);
});
