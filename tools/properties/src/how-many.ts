/**
 * Chooses how much work a test does. `pnpm test` and `pnpm test:slow` use the small size, and
 * `pnpm test:long` uses the large one.
 */

/**
 * Whether tests have their large size. Declare a test that has no small size under `if (isLong)`. With
 * `runIf` it would be reported like a test that this machine cannot run.
 */
export const isLong = process.env.KHONSU_LONG === "1";

/**
 * @param short the amount in the small size
 * @param long the amount in the large size
 */
export function howMany(short: number, long: number): number {
  return isLong ? long : short;
}

/** All elements in the large size. In the small size every `step`-th one, beginning with the first. */
export function someOf<T>(all: readonly T[], step: number): readonly T[] {
  return isLong ? all : all.filter((_, index) => index % step === 0);
}
