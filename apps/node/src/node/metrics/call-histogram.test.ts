import { Histogram, Registry } from "prom-client";
import { expect, test } from "vitest";
import { CallHistogram } from "./call-histogram.ts";

test("its text is that of prom-client's own histogram", async () => {
  const [own, expected, buckets] = [new Registry(), new Registry(), [0.5, 1, 4]];
  const histogram = new CallHistogram([own], buckets);
  const help = "Time from the request of a call to its reply.";
  const options = { name: "khonsu_function_seconds", help, labelNames: ["function"], buckets };
  const reference = new Histogram({ ...options, registers: [expected] });
  for (const name of ["book", ""]) {
    const durations = histogram.add(name);
    for (const seconds of [0, 0.5, 0.75, 4, 9]) {
      durations.add(seconds);
      reference.observe({ function: name }, seconds);
    }
  }
  expect(await own.metrics()).toBe(await expected.metrics());
});
