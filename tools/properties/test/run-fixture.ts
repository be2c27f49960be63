import { spawnSync } from "node:child_process";
import { join } from "node:path";

const VITEST = join(import.meta.dirname, "..", "..", "..", "node_modules", "vitest", "vitest.mjs");

/**
 * Runs the fixture.
 * @returns the drawn values, one line for each property that failed, the printed seeds, and the whole output
 */
export function run(env: NodeJS.ProcessEnv, ...parameters: string[]) {
  const { KHONSU_SEED: _seed, ...clean } = process.env;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [VITEST, "run", "--config", join(import.meta.dirname, "fixture", "vitest.config.ts"), ...parameters],
    { cwd: import.meta.dirname, encoding: "utf8", env: { ...clean, ...env, NO_COLOR: "1" } },
  );
  const matches = (pattern: RegExp) => [...`${stdout}${stderr}`.matchAll(pattern)].map((match) => match[1]!);
  return {
    status,
    drawn: matches(/^drawn (.*)$/gm),
    printed: matches(/^KHONSU_SEED=(\d+) runs it again: fails$/gm),
    seen: matches(/^seed (\d+)$/gm),
    held: matches(/^(held)$/gm).length,
    output: `${stdout}${stderr}`,
  };
}
