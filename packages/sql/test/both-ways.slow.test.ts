/** The comparison of `both-ways/compare.ts` in an embedded store. `KHONSU_SEED` is the first seed. */
import { Khonsu } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { afterAll, expect, test } from "vitest";
import { compareBothWays } from "./both-ways/compare.ts";

const SEEDS = Array.from({ length: howMany(8, 150) }, (_, i) => Number(process.env.KHONSU_SEED) + i);
const STATEMENTS = 50;

const db = await Khonsu.open();
afterAll(() => db.close());
let direct = 0;

test.for(SEEDS)(
  "statements have the same outcome on every route with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    direct += await compareBothWays(db, seed, STATEMENTS);
  },
);

test("a good part of them has found rows without the engine", () => {
  expect(direct).toBeGreaterThan((SEEDS.length * STATEMENTS) / 10);
});
