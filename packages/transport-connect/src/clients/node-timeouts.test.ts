/** Tests the timeouts that a client uses for nodes that have timed out before. */
import { expect, test } from "vitest";
import { ManualClock } from "../../test/helpers/manual-clock.ts";
import { NodeTimeouts } from "./node-timeouts.ts";

test("the timeout for a silent node doubles with each connection, and resets after a while", () => {
  const clock = new ManualClock();
  const timeouts = new NodeTimeouts(1000, clock);
  const times = Array.from({ length: 6 }, () => {
    const time = timeouts.of("a:1");
    timeouts.onSilent("a:1");
    return time;
  });
  expect(times).toEqual([1000, 2000, 4000, 8000, 16_000, 16_000]);
  expect(timeouts.of("b:1")).toBe(1000);
  clock.pass(60_000);
  expect(timeouts.of("a:1")).toBe(1000);
});
