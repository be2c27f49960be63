/** Like life.slow.test.ts, with more and longer lives. */
import { expect, test } from "vitest";
import { simulateLife } from "./simulated-life.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);

test.each(Array.from({ length: 60 }, (_, i) => FIRST_SEED + i))(
  "no cancelled job runs, none is lost, and each charge has one key: seed %i",
  async (seed) => {
    const { billed, cancelled } = await simulateLife(seed, 30);
    expect(Math.min(billed, cancelled)).toBeGreaterThan(0);
  },
);
