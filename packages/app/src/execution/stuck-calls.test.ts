/** AP-29: for how long a call that was ended does not run again. */
import { systemRuntime } from "@khonsu/core";
import { expect, test } from "vitest";
import { StuckCalls } from "./stuck-calls.ts";

test("a subscription that is sent again and again runs after a minute, and then after twice as long", () => {
  let nowMs = 0;
  const stuck = new StuckCalls({ ...systemRuntime, now: () => nowMs });
  const minutes: number[] = [];
  for (; nowMs < 600_000; nowMs += 3000) {
    const attempt = { name: "list", user: undefined, id: "{}" };
    if (stuck.has(attempt)) continue;
    minutes.push(nowMs / 60_000);
    stuck.add(attempt, 0);
  }
  expect(minutes).toEqual([0, 1, 3, 7]);
});

test("other attempts of a call that may be innocent do run", () => {
  const stuck = new StuckCalls(systemRuntime);
  const attempt = { name: "list", user: undefined, id: "{}" };
  stuck.add(attempt, 0, false);
  expect([stuck.has(attempt), stuck.has({ ...attempt })]).toEqual([true, false]);
});
