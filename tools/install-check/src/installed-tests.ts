/** Runs files named `*.installed.ts`, which are tests of a project outside the checkout. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { ROOT } from "./pack-all.ts";

/** It needs an installation from the git URL. All others need the tickets example. */
export const TUTORIAL_TEST = "apps/node/test/manual/tutorial.installed.ts";

/**
 * @param env `KHONSU_PROJECT` names the folder of the project
 * @param selection the arguments of Vitest that choose the files
 */
export async function runInstalledTests(env: NodeJS.ProcessEnv, ...selection: string[]): Promise<void> {
  const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");
  const args = [vitest, "run", "--project", "installed", ...selection];
  const tests = spawn(process.execPath, args, {
    cwd: ROOT,
    env: { ...process.env, ...env },
    stdio: ["ignore", "inherit", "inherit"],
  });
  assert.equal((await once(tests, "exit"))[0], 0, "The tests of the installed packages have failed");
}
