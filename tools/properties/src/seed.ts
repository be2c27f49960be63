/**
 * The seed of all random values in tests. It is fixed, so that only a change of the code can make a test
 * fail. `KHONSU_SEED` sets another one: an integer, or `new` for a random one. Related seeds are derived from
 * a base and an index.
 */
import { createHash, randomInt } from "node:crypto";

export const FIXED_SEED = 1;

/**
 * Seeds are integers from 0 to 2^31 - 1. Every random generator of the repository accepts these unchanged.
 */
const SEED_LIMIT = 2 ** 31;

export function newSeed(): number {
  return randomInt(SEED_LIMIT);
}

/**
 * The seed that `KHONSU_SEED` specifies.
 * @param text the variable's value; undefined, if it is not set, gives {@link FIXED_SEED}
 * @param fresh draws a new seed for `new`
 * @throws RangeError if the text is neither `new` nor an integer from 0 to 2^31 - 1
 */
export function seedFrom(text: string | undefined, fresh: () => number): number {
  if (text === undefined) return FIXED_SEED;
  if (text === "new") return fresh();
  const seed = Number(text);
  if (!/^\d+$/.test(text) || seed >= SEED_LIMIT) {
    throw new RangeError(
      `Invalid seed ${JSON.stringify(text)}: it must be an integer from 0 to 2^31 - 1, or new`,
    );
  }
  return seed;
}

/**
 * The seed at `index` of the sequence that belongs to `base`. Neighbours in the sequence are far apart. The
 * first seed of a number is that number.
 */
export function derivedSeed(base: number, index: number): number {
  if (index === 0) return base;
  return createHash("sha256").update(`${base}-${index}`).digest().readUInt32LE(0) % SEED_LIMIT;
}
