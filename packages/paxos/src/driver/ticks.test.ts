import { expect, test } from "vitest";
import { Ticks } from "./ticks.ts";

/** A manually advanced clock with one timer. */
class ManualClock {
  at: number;
  timer: { readonly at: number; readonly callback: () => void } | undefined;

  constructor(at: number) {
    this.at = at;
  }

  now(): number {
    return this.at;
  }

  after(milliseconds: number, callback: () => void): () => void {
    expect(Number.isInteger(milliseconds)).toBe(true);
    const timer = { at: this.at + milliseconds, callback };
    this.timer = timer;
    return () => {
      if (this.timer === timer) this.timer = undefined;
    };
  }

  moveTo(at: number): void {
    this.at = at;
    while (this.timer !== undefined && this.timer.at <= at) {
      const { callback } = this.timer;
      this.timer = undefined;
      callback();
    }
  }
}

function ticking(from: number) {
  const clock = new ManualClock(from);
  const taken: [at: number, ticks: number][] = [];
  const ticks = new Ticks(clock, 50, () => taken.push([clock.at, ticks.take()]));
  ticks.start();
  return { clock, taken, ticks };
}

test("ticks fall on multiples of their length, and the first is no shorter than the others", () => {
  const { clock, taken } = ticking(112.5);
  for (let at = 113; at <= 320; at += 0.5) clock.moveTo(at);
  // Ticks count from 150, the next multiple, so the first one takes 87.5 ms. Timers round up to whole
  // milliseconds, which adds 0.5 ms here.
  expect(taken).toEqual([
    [200.5, 1],
    [250.5, 1],
    [300.5, 1],
  ]);
});

test("ticks that elapsed while the process was paused are delivered together", () => {
  const { clock, taken, ticks } = ticking(100);
  clock.moveTo(385);
  expect(taken).toEqual([[385, 5]]);
  expect(ticks.missed).toBe(4);
  clock.at = 399;
  expect(ticks.take()).toBe(0);
  clock.at = 450;
  expect(ticks.take()).toBe(2);
  expect(ticks.missed).toBe(1);
  clock.at = 505;
  expect([ticks.take(), ticks.missed]).toEqual([1, 0]);
});

test("no tick is delivered after stop, even if stop is called during a tick", () => {
  const { clock, taken, ticks } = ticking(100);
  clock.moveTo(150);
  ticks.stop();
  clock.moveTo(400);
  expect(taken).toHaveLength(1);
  expect(clock.timer).toBeUndefined();
  ticks.start();
  expect(clock.timer).toBeUndefined();
});

test("an idle replica sleeps for several ticks, and wakes at the next tick when it has work", () => {
  const clock = new ManualClock(100);
  const taken: [at: number, ticks: number][] = [];
  let pace = 5;
  const ticks = new Ticks(
    clock,
    50,
    () => taken.push([clock.at, ticks.take()]),
    () => pace,
  );
  ticks.start();
  clock.moveTo(349);
  expect(taken).toEqual([]);
  clock.moveTo(350);
  expect(taken).toEqual([[350, 5]]);
  expect(ticks.missed).toBe(0);
  clock.moveTo(410);
  expect(ticks.take()).toBe(1);
  pace = 1;
  ticks.adjust();
  clock.moveTo(450);
  clock.moveTo(500);
  expect(taken).toEqual([
    [350, 5],
    [450, 1],
    [500, 1],
  ]);
});
