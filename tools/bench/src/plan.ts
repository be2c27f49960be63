/**
 * Estimates how long suites take, for an idle machine with two CPUs. The estimates are printed before a run
 * and used for `--minutes`. No measurement depends on them.
 */
import type { PlanOptions, Suite } from "./suites/suite.ts";

export interface Plan {
  /** The lines to print: one per suite, and one for the total. */
  readonly lines: readonly string[];
  /** The estimate for a suite, in minutes. */
  readonly minutesOf: (suite: string) => number;
}

export function planOf(chosen: readonly (readonly [string, Suite])[], options: PlanOptions): Plan {
  const estimates = new Map(chosen.map(([suite, { minutes }]) => [suite, minutes(options)]));
  const lines = [...estimates].map(([suite, minutes]) => `${suite}: about ${spoken(minutes)}`);
  const total = [...estimates.values()].reduce((sum, minutes) => sum + minutes, 0);
  if (estimates.size > 1) lines.push(`all together: about ${spoken(total)}`);
  return { lines, minutesOf: (suite) => estimates.get(suite) ?? 0 };
}

/**
 * @param minutes the estimate
 * @param milliseconds the time that is left
 */
export function isAffordable(minutes: number, milliseconds: number): boolean {
  return minutes * 60_000 <= milliseconds;
}

function spoken(minutes: number): string {
  if (minutes < 1) return `${Math.max(5, Math.ceil((minutes * 60) / 5) * 5)} seconds`;
  return minutes < 1.5 ? "1 minute" : `${Math.round(minutes)} minutes`;
}
