/** Suites that consist of groups, of which `--only` selects one. */
import type { SuiteResult } from "../report/row.ts";

/** Measures the selected groups, one after another. */
export async function measureGroups<Args extends unknown[]>(
  groups: Readonly<Record<string, (...args: Args) => Promise<SuiteResult>>>,
  only: string | undefined,
  ...args: Args
): Promise<SuiteResult> {
  const results: SuiteResult[] = [];
  for (const [name, group] of Object.entries(groups))
    if (only === undefined || only === name) results.push(await group(...args));
  return combined(results);
}

export function combined(results: readonly SuiteResult[]): SuiteResult {
  return { rows: results.flatMap(({ rows }) => rows), details: results.flatMap(({ details }) => details) };
}
