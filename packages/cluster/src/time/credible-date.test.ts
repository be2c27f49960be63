/** Tests which dates of a node's clock are passed over (TX-29). Timestamps are whole days here. */
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { CredibleDate } from "./credible-date.ts";

const YEAR = 365;

function openDate() {
  const clock = { days: 0 };
  const date = new CredibleDate(() => clock.days, 1, YEAR);
  return { clock, date };
}

test("a date more than a year ahead of the logs is passed over, and time continues from the logs", () => {
  const { clock, date } = openDate();
  expect(date.of(1000 + YEAR + 1, 1000)).toBe(1000);
  clock.days = 20;
  expect(date.of(9000, 1000)).toBe(1020);
  expect(date.of(9000, 1500)).toBe(1500);
  expect(date.of(1400, 1500)).toBe(1400);
});

test("a clock that jumps again and again comes no further than its latest date and a year", () => {
  const { clock, date } = openDate();
  expect(date.of(1000 + YEAR, 1000)).toBe(1000 + YEAR);
  for (let i = 0; i < 3; i++) expect([date.of(9000, 1000), date.of(2, 1000)]).toEqual([1000 + YEAR, 2]);
  clock.days = 1;
  expect(date.of(1001 + 2 * YEAR, 1000)).toBe(1001 + 2 * YEAR);
});

test("the right date is believed however long nothing is written", () => {
  const { clock, date } = openDate();
  for (const days of [0, 300, 600, 5000]) {
    clock.days = days;
    expect(date.of(1000 + days, 1000)).toBe(1000 + days);
  }
});

test("a new cluster begins with any date, unless no timestamp has it", () => {
  const { date } = openDate();
  expect(date.of(TIMESTAMP_MAX, 0)).toBe(TIMESTAMP_MAX);
  expect(date.of(TIMESTAMP_MAX + 1, 0)).toBe(0);
  expect(date.of(5000, 1000)).toBe(1000);
});
