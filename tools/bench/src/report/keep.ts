/** Saves the results of a suite: a data file and a chart. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { chartOf } from "./chart.ts";
import { curvesOf } from "./curves.ts";
import type { Provenance } from "./provenance.ts";
import { resultsOf } from "./results.ts";
import type { SuiteResult } from "./row.ts";

export async function keep(
  directory: string,
  suite: string,
  result: SuiteResult,
  from: Provenance,
): Promise<void> {
  await mkdir(directory, { recursive: true });
  const chart = pictureOf(suite, result, from);
  if (chart !== undefined) await writeFile(join(directory, `${suite}.svg`), chart);
  await writeFile(
    join(directory, `${suite}.json`),
    `${JSON.stringify(resultsOf(suite, result, from), null, 2)}\n`,
  );
}

function pictureOf(suite: string, result: SuiteResult, from: Provenance): string | undefined {
  const { rows, details, curves } = result;
  if (curves !== undefined) return curvesOf(suite, details, curves, from);
  return rows.length > 0 ? chartOf(suite, rows, from) : undefined;
}
