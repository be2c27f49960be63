import { expect, test } from "vitest";
import { OpeningProgress } from "./opening-progress.ts";

/** The output of an opening that reports a further quarter of its bytes at each of these times. */
function shownFor(times: readonly number[]): unknown[] {
  const shown: unknown[] = [];
  const phase = { update: (done: number) => void shown.push(done), end: () => void shown.push("end") };
  const begin = (title: string, total?: number) => {
    shown.push(`${title} of ${total}`);
    return phase;
  };
  let now = 0;
  {
    using opening = new OpeningProgress("data", { begin }, () => now);
    for (const [i, time] of times.entries()) {
      now = time;
      opening.step("Loading")({ keys: 0, bytes: 25 * (i + 1), totalBytes: 100 });
    }
  }
  return shown;
}

test("an opening shows its progress only after a second, and only while bytes are left", () => {
  expect(shownFor([10, 500, 900, 5000])).toEqual([]);
  expect(shownFor([500, 1000, 1500, 2000])).toEqual(["Loading data of 100", 50, 75, "end"]);
});

test("an opening that fails ends its bar", () => {
  expect(shownFor([2000])).toEqual(["Loading data of 100", 25, "end"]);
});
