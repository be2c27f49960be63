/**
 * Runs the SmallBank benchmark as a test. Its transactions are not serializable under snapshot isolation.
 * This is why the default level is serializable.
 */

import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { runSmallBank } from "./smallbank/workload.ts";

const WORKLOAD = { rounds: howMany(400, 3000), concurrency: 4, customers: 2 };
const SEEDS = [1, 2, 3].slice(0, howMany(1, 3));

test.each(SEEDS)("under repeatable read, some rounds are not serializable (seed %i)", async (seed) => {
  const { committed, violations } = await runSmallBank({ ...WORKLOAD, isolation: "repeatable-read", seed });
  expect(committed).toBeGreaterThan(WORKLOAD.rounds);
  expect(violations.length).toBeGreaterThan(0);
});

test.each(SEEDS)("under serializable, every round is serializable (seed %i)", async (seed) => {
  const { committed, refused, violations } = await runSmallBank({
    ...WORKLOAD,
    isolation: "serializable",
    seed,
  });
  expect(violations).toEqual([]);
  expect(committed).toBeGreaterThan(WORKLOAD.rounds);
  expect(refused).toBeGreaterThan(0);
});
