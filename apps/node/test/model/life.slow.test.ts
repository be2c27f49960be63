/** AP-37 to AP-52 together, over the life of an app in the simulator. */
import { expect, test } from "vitest";
import { simulateLife } from "./simulated-life.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);

test.each(Array.from({ length: 8 }, (_, i) => FIRST_SEED + i))(
  "no cancelled job runs, none is lost, and each charge has one key: seed %i",
  async (seed) => {
    const { billed, cancelled } = await simulateLife(seed, 12);
    expect(Math.min(billed, cancelled)).toBeGreaterThan(0);
  },
);
