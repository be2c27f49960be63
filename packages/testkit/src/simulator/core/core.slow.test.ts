import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { runSeeds } from "../runner.ts";
import { PROFILES } from "./plan.ts";
import { coreTarget } from "./target.ts";
import { WORKER_PROFILES, workersTarget } from "./workers.ts";

test("the embedded store passes some seeds of every profile", async () => {
  const seeds = Object.keys(PROFILES).flatMap((profile) =>
    Array.from({ length: howMany(1, 10) }, (_, n) => `${profile}:test-${n + 1}`),
  );
  const totals = await runSeeds(coreTarget, {
    seeds,
    mayContinue: () => true,
    shrinkAttemptsMax: 50,
    traceLinesMax: 40,
    failuresMax: 1,
  });
  expect(totals.failures).toEqual([]);
  expect(totals.seeds).toBe(seeds.length);
  expect(totals.counts.ok).toBeGreaterThan(seeds.length * 20);
});

test("waiting workers pass some seeds of every profile", async () => {
  const seeds = Object.keys(WORKER_PROFILES).flatMap((profile) =>
    Array.from({ length: howMany(8, 100) }, (_, n) => `${profile}:test-${n + 1}`),
  );
  const totals = await runSeeds(workersTarget, {
    seeds,
    mayContinue: () => true,
    shrinkAttemptsMax: 0,
    traceLinesMax: 40,
    failuresMax: 1,
  });
  expect(totals.failures).toEqual([]);
  expect(totals.counts.ok).toBeGreaterThan(seeds.length * 50);
});

test("equal seeds give equal runs", async () => {
  const once = () => coreTarget.run(coreTarget.plan("serializable:same"), { traceLinesMax: 10 });
  const [first, second] = [await once(), await once()];
  expect(first.trace.digest).toBe(second.trace.digest);
  expect(first.steps).toBe(second.steps);
});
