/** Declares a test that runs seeds of the simulator. They are derived from `KHONSU_SEED`. */
import { expect, test } from "vitest";
import { runSeeds } from "../../src/simulator/runner.ts";
import { loadTarget } from "../../src/simulator/targets.ts";

export function testSeeds(target: string, count: number): void {
  test(`the target ${target} passes ${count} seeds`, async () => {
    const { failures, seeds } = await runSeeds(await loadTarget(target), {
      seeds: Array.from({ length: count }, (_, index) => `test-${process.env.KHONSU_SEED}-${index}`),
      mayContinue: () => true,
      shrinkAttemptsMax: 0,
      traceLinesMax: 0,
      failuresMax: 1,
    });
    const replays = failures.map(
      ({ check, message, seed }) => `pnpm sim ${target} --seed ${seed} fails at ${check}: ${message}`,
    );
    expect(replays).toEqual([]);
    expect(seeds).toBe(count);
  });
}
