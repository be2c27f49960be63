/**
 * The estimated durations of the suites add up, and `--minutes` leaves out suites that would take too long.
 */
import { expect, test } from "vitest";
import { isAffordable, planOf } from "./plan.ts";
import { suites } from "./suites/index.ts";

test("all suites except failover take at most two hours, and the plan reports this in advance", () => {
  const chosen = Object.entries(suites);
  const { lines, minutesOf } = planOf(chosen, {});
  expect(lines).toHaveLength(chosen.length + 1);
  expect(lines.at(-1)).toMatch(/^all together: about \d+ minutes$/);
  const others = chosen.filter(([suite]) => suite !== "failover").map(([suite]) => minutesOf(suite));
  expect(others.reduce((sum, minutes) => sum + minutes, 0)).toBeLessThanOrEqual(120);
});

test("fewer kills take less time, and a suite is affordable if its estimate fits into the remaining time", () => {
  const failover = Object.entries(suites).filter(([suite]) => suite === "failover");
  const few = planOf(failover, { kills: 3 });
  expect(few.lines).toEqual(["failover: about 50 seconds"]);
  expect(few.minutesOf("failover")).toBeLessThan(planOf(failover, { quick: true }).minutesOf("failover"));
  expect(isAffordable(2, 120_000)).toBe(true);
  expect(isAffordable(2, 119_999)).toBe(false);
});
