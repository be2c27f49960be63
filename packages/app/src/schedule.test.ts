import { expect, test } from "vitest";
import { scheduleOf } from "./schedule.ts";

const MINUTE_MS = 60_000;
const STEP_MS = 15 * MINUTE_MS;
const DAY_MS = 1440 * MINUTE_MS;

/** Each with whether it is a fixed time, and the minutes of the day that it names. */
const EXPRESSIONS: [string, boolean, (minute: number) => boolean][] = [
  ["30 23 * * *", true, (minute) => minute === 1410],
  ["0 0 * * *", true, (minute) => minute === 0],
  ["30 0 * * *", true, (minute) => minute === 30],
  ["15,45 1-2 * * *", true, (minute) => [75, 105, 135, 165].includes(minute)],
  ["0 2,3 * * *", true, (minute) => minute === 120 || minute === 180],
  ["*/15 * * * *", false, () => true],
  ["30 */2 * * *", false, (minute) => minute % 120 === 30],
  ["*/30 23 * * *", false, (minute) => minute >= 1380 && minute % 30 === 0],
];

test.each([
  ["America/Nuuk", "2027-03-28"],
  ["America/Nuuk", "2027-10-31"],
  ["America/Santiago", "2027-04-04"],
  ["America/Santiago", "2027-09-05"],
  ["America/Havana", "2027-03-14"],
  ["America/Havana", "2027-11-07"],
  ["Australia/Lord_Howe", "2027-04-04"],
  ["Australia/Lord_Howe", "2027-10-03"],
  ["Antarctica/Troll", "2027-03-28"],
  ["Antarctica/Troll", "2027-10-31"],
  ["Pacific/Chatham", "2027-09-26"],
  ["Pacific/Apia", "2011-12-30"],
  ["Asia/Kathmandu", "2027-01-01"],
  ["UTC", "2027-01-01"],
])("the runs in %s around %s are those of someone who watches the clock", (timeZone, day) => {
  const clock = new Intl.DateTimeFormat("sv", { timeZone, dateStyle: "short", timeStyle: "short" });
  const times = Array.from({ length: 5 * 96 }, (_, i) => Date.parse(day) - 2 * DAY_MS + i * STEP_MS);
  const readings = times.map((time) => Date.parse(`${clock.format(time)}Z`));
  for (const [cron, isFixed, names] of EXPRESSIONS) {
    const matches = (reading: number) => names((reading % DAY_MS) / MINUTE_MS);
    let highest = readings[0]! - STEP_MS;
    const runs = times.filter((_, i) => {
      const passed = [];
      for (; highest < readings[i]!; highest += STEP_MS) passed.push(highest + STEP_MS);
      return isFixed ? passed.some(matches) : matches(readings[i]!);
    });
    const { next } = scheduleOf({ cron, timeZone })!;
    const asked = times.filter((time) => time < runs.at(-1)!).flatMap((time) => [time - 1, time]);
    expect(asked.map(next), cron).toEqual(asked.map((time) => runs.find((run) => run > time)));
  }
});

test("a rare date is found across many changes of the clocks", () => {
  const { next } = scheduleOf({ cron: "0 0 29 2 *", timeZone: "Europe/Berlin" })!;
  expect(new Date(next(Date.parse("2028-03-01"))).toISOString()).toBe("2032-02-28T23:00:00.000Z");
});
