/** Runs a case on seeded random histories, without a library that every installation would then need. */
import { Random } from "../values/random.ts";
import type { StorageSuiteOptions } from "./harness.ts";

/**
 * Calls `check` once for each history. The histories grow, so that the first one that fails is a small one.
 *
 * @param check gets the generator, and `scaled`, which reduces a maximum length to that of this history
 */
export async function forRandomHistories(
  { histories = 40, seed = seedOfEnvironment() }: StorageSuiteOptions,
  check: (random: Random, scaled: (lengthMax: number) => number) => Promise<void>,
): Promise<void> {
  const random = new Random(seed);
  for (let count = 1; count <= histories; count++) {
    const share = Math.min(1, (4 * count) / histories);
    try {
      await check(random, (lengthMax) => Math.ceil(lengthMax * share));
    } catch (cause) {
      throw new Error(`The storage failed after ${count} histories of seed ${seed}: ${cause}`, { cause });
    }
  }
}

function seedOfEnvironment(): number {
  return (typeof process === "undefined" ? 0 : Number(process.env.KHONSU_SEED)) || 1;
}
