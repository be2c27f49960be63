/**
 * Chooses how much work a test does. `pnpm test` uses the small amount, so that it is quick. `pnpm test:long`
 * runs the files that import this module with the large amount. CI runs those of `.ci/long-files.txt` with
 * the small one.
 */
export const isLong = process.env.KHONSU_LONG === "1";

/**
 * @param short the amount in `pnpm test`
 * @param long the amount in `pnpm test:long`
 */
export function howMany(short: number, long: number): number {
  return isLong ? long : short;
}

/** All elements in `pnpm test:long`. In `pnpm test` every `step`-th one, beginning with the first. */
export function someOf<T>(all: readonly T[], step: number): readonly T[] {
  return isLong ? all : all.filter((_, index) => index % step === 0);
}
