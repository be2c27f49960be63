/** CL-14: which connections a listener keeps. */
import { expect, test } from "vitest";
import { ConnectionSlots, type Rank } from "./connection-slots.ts";

/** Eight slots, of which two are reserved. */
function slotsOfEight() {
  const timers = new Set<() => void>();
  const schedule = (_: number, run: () => void) => {
    timers.add(run);
    return () => void timers.delete(run);
  };
  const slots = new ConnectionSlots({ connectionsMax: 8, headerTimeoutMs: 1 }, true, { schedule });
  const destroyed: number[] = [];
  let count = 0;
  const open = (): string => {
    const number = count++;
    slots.open(`${number}`, () => destroyed.push(number));
    return `${number}`;
  };
  /** How many of some new connections are served. */
  const served = (rank: Rank, length: number): number =>
    Array.from({ length }).filter(() => {
      const name = open();
      const isServed = slots.admits(name, () => rank);
      if (!isServed) slots.close(name);
      return isServed;
    }).length;
  return { slots, destroyed, timers, open, served };
}

test("operators take the reserved slots, then those of visitors, and no more than the limit", () => {
  const { destroyed, served } = slotsOfEight();
  expect(served("visitor", 8)).toBe(6);
  expect([served("operator", 2), [...destroyed]]).toEqual([2, []]);
  expect([served("operator", 8), destroyed]).toEqual([6, [0, 1, 2, 3, 4, 5]]);
});

test("silent connections give way to newer ones, and end after a timeout", () => {
  const { destroyed, open, served, timers } = slotsOfEight();
  for (let i = 0; i < 15; i++) open();
  expect([served("operator", 1), [...destroyed]]).toEqual([1, [6, 7]]);
  for (const run of timers) run();
  expect(destroyed).toEqual([6, 7, 8, 9, 10, 11, 12, 13, 14]);
});

test("a handshake is served, and keeps its connection only if it succeeds", () => {
  const { destroyed, served, slots, timers } = slotsOfEight();
  served("visitor", 6);
  expect(served("undecided", 2)).toBe(2);
  slots.admits("6", () => "operator");
  for (const run of timers) run();
  expect(destroyed).toEqual([7]);
});

test("a waiting visitor gets a slot that has become free", () => {
  const { open, served, slots, timers } = slotsOfEight();
  served("visitor", 6);
  const name = open();
  slots.close("0");
  expect([slots.admits(name, () => "visitor"), timers.size, served("visitor", 1)]).toEqual([true, 0, 0]);
});
