/** The results of a suite as data for `docs/benchmarks`, with their command, date and machine. */

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { count, rounded } from "./count.ts";
import { curvesOf } from "./curves.ts";
import type { Provenance } from "./provenance.ts";
import type { Detail, MeasuredRow, SuiteResult } from "./row.ts";

const BUSY =
  "The machine was busy with other work, so these figures are unreliable. Repeat the command on a quiet one.";

export interface Results extends Omit<Provenance, "load"> {
  readonly suite: string;
  readonly load: string;
  readonly notes: readonly string[];
  /** Rates are medians over rounds in which the subjects alternate, with the range in brackets. */
  readonly tables: readonly (readonly Detail[])[];
}

export function resultsOf(
  suite: string,
  { rows, details, notes = [] }: SuiteResult,
  from: Provenance,
): Results {
  const { command, date, machine, load, versions } = from;
  return {
    suite,
    command,
    date,
    machine,
    load: load.text,
    versions,
    notes: load.isBusy ? [BUSY, ...notes] : notes,
    tables: sameColumns([...rows.map(cells), ...details]),
  };
}

function cells(row: MeasuredRow): Detail {
  return {
    case: row.case,
    subject: row.subject,
    "operations/s": `${count(row.ops_per_s)} (${count(row.ops_per_s_min)}–${count(row.ops_per_s_max)})`,
    "p50 µs": rounded(row.p50_us),
    "p99 µs": rounded(row.p99_us),
    rounds: row.rounds,
    "Khonsu is × as fast": rounded(row.ratio_to_khonsu),
  };
}

/** Groups neighbouring rows that have the same columns. Each group becomes one table. */
export function sameColumns(details: readonly Detail[]): Detail[][] {
  const groups: Detail[][] = [];
  for (const detail of details) {
    const last = groups.at(-1);
    if (last !== undefined && columnsOf(last[0]!) === columnsOf(detail)) last.push(detail);
    else groups.push([detail]);
  }
  return groups;
}

function columnsOf(detail: Detail): string {
  return JSON.stringify(Object.keys(detail));
}

/** Saves the results of a suite: a data file, and a plot if it has curves. */
export async function keep(
  directory: string,
  suite: string,
  result: SuiteResult,
  from: Provenance,
): Promise<void> {
  await mkdir(directory, { recursive: true });
  const path = join(directory, result.variant === undefined ? suite : `${suite}-${result.variant}`);
  if (result.curves !== undefined) await writeFile(`${path}.svg`, curvesOf(result.curves, from));
  await writeFile(`${path}.json`, `${JSON.stringify(resultsOf(suite, result, from), null, 2)}\n`);
}
