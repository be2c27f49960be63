// Runs the tests of a suite in a copy of the workspace, and reports whether they noticed a fault.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import type { MutantTrial } from "./mutant.ts";

export interface Verdict {
  readonly caught: boolean;
  /**
   * How many seeds or random cases of fast-check ran, including the failed one. Undefined for other tests.
   */
  readonly seeds: number | undefined;
  /**
   * The check that noticed the mutant, such as `safety agreement` or `crash TypeError`; for a command, the
   * last line on standard error.
   */
  readonly by: string;
  readonly message: string;
}

/** @param seedsMax uses fewer seeds than the suite allows, for a quick check */
export function runTrial(root: string, trial: MutantTrial, base: string, seedsMax?: number): Verdict {
  const command =
    trial.kind === "command"
      ? trial.command
      : simulatorCommand(root, trial, base, seedsMax ?? trial.seedsMax);
  const result = spawnSync(command[0], command.slice(1), {
    cwd: root,
    // A trial chooses the size of its tests itself, and is known to catch its mutant with the fixed seed.
    env: { ...process.env, KHONSU_LONG: undefined, KHONSU_SEED: undefined },
    encoding: "utf8",
    maxBuffer: 64 * 1024 * 1024,
    timeout: (trial.minutesMax + 1) * 60_000,
  });
  if (result.error !== undefined && result.status === null) {
    return { caught: true, seeds: undefined, by: "timeout", message: result.error.message };
  }
  if (trial.kind === "simulator") return simulatorVerdict(result.stdout, result.stderr);
  const message = result.stderr.trim().split("\n").at(-1) ?? "";
  const by = failedTest(result.stderr) ?? (result.status === 0 ? "nothing" : message);
  return { caught: result.status !== 0, seeds: casesRun(result.stderr), by, message };
}

/** The first test that vitest reports as failed. */
function failedTest(output: string): string | undefined {
  return /^\s*FAIL\s+(.+)$/m.exec(stripVTControlCharacters(output))?.[1];
}

/** How many cases ran before a property of fast-check or a random history failed. */
function casesRun(output: string): number | undefined {
  const count = /failed after (\d+) (?:tests|histories)/.exec(stripVTControlCharacters(output))?.[1];
  return count === undefined ? undefined : Number(count);
}

function simulatorCommand(
  root: string,
  trial: Extract<MutantTrial, { kind: "simulator" }>,
  base: string,
  seedsMax: number,
): [string, ...string[]] {
  const main = join(root, "packages", "testkit", "src", "simulator", "main.ts");
  const limits = ["--seeds", String(seedsMax), "--minutes", String(trial.minutesMax)];
  const profile = trial.profile === undefined ? [] : ["--profile", trial.profile];
  return [
    process.execPath,
    main,
    trial.target,
    "--json",
    "--shrink",
    "0",
    "--base",
    base,
    ...limits,
    ...profile,
  ];
}

interface SimulatorReport {
  readonly seeds: number;
  readonly failures: readonly { readonly kind: string; readonly check: string; readonly message: string }[];
}

/**
 * The verdict for a simulator that ended with an error that nothing awaited. A syntax error comes from the
 * mutant itself and is not a verdict.
 */
function crashVerdict(stderr: string): Verdict {
  const thrown = /^(?:\[?)(\w*(?:Error|Violation|Failure))\b.*$/m.exec(stripVTControlCharacters(stderr));
  const code = /\bcode: '(KHONSU_\w+)'/.exec(stderr)?.[1];
  if (thrown === null || thrown[1] === "SyntaxError")
    throw new Error(`Cannot judge a mutant: the simulator did not report.\n${stderr.slice(-2_000)}`);
  const by = `crash ${code ?? thrown[1]}`;
  return { caught: true, seeds: undefined, by, message: thrown[0] };
}

function simulatorVerdict(stdout: string, stderr: string): Verdict {
  let report: SimulatorReport;
  try {
    report = JSON.parse(stdout) as SimulatorReport;
  } catch {
    return crashVerdict(stderr);
  }
  const failure = report.failures[0];
  return {
    caught: failure !== undefined,
    seeds: report.seeds,
    by: failure === undefined ? "nothing" : `${failure.kind} ${failure.check}`,
    message: failure?.message ?? "",
  };
}
