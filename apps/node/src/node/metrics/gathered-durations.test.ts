import { expect, test } from "vitest";
import { GatheredDurations } from "./gathered-durations.ts";

test("the histogram gets each duration once, in seconds", () => {
  const observed: unknown[] = [];
  const durations = new GatheredDurations({ observe: (seconds: unknown) => void observed.push(seconds) });
  const seconds = Array.from({ length: 600 }, (_, i) => i);
  for (const each of seconds) durations.add(1000 * each);
  durations.flush();
  durations.flush();
  expect(observed).toEqual(seconds);
});
