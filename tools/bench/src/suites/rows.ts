/** Everyday transactions on rows beside node:sqlite, on three kinds of table, and work on a whole table. */
import { compare } from "../compare.ts";
import type { Detail, MeasuredRow, SuiteResult } from "../report/row.ts";
import { compareScenarios, type ScenarioCase } from "../tables/compare-scenarios.ts";
import type { LayoutName } from "../tables/layouts.ts";
import { ROW_WORKLOADS } from "../tables/row-workloads.ts";
import { indexBuilds } from "./indexes.ts";
import type { SuiteOptions } from "./suite.ts";
import { memoryOfRows, sumCase } from "./whole-table.ts";

const VARIANTS = ["text-key", "composite-key"] as const;
const LAYOUTS: readonly LayoutName[] = ["everyday", ...VARIANTS];

/** The values of `--only`. */
export const ROW_GROUPS: readonly string[] = [...LAYOUTS, "variants", "whole-table"];
/** A smaller table has too few rows for full pages and for 16 open transactions. */
export const MIN_ROWS = 1000;

/** The ratios depend on the length of a round, so quick runs have as many. */
const OPERATIONS = 16_000;

const STORES = [
  ["khonsu serializable", "khonsu"],
  ["node:sqlite in memory", "sqlite"],
] as const;

export function layoutsOf(only: string | undefined): readonly LayoutName[] {
  return only === "variants" ? VARIANTS : LAYOUTS.filter((layout) => only === undefined || layout === only);
}

export function rowsCases(layout: LayoutName, rows: number, operations: number): ScenarioCase[] {
  return Object.entries(ROW_WORKLOADS)
    .filter(([, { needsDictionary }]) => !needsDictionary || layout !== "everyday")
    .map(([workload, { readsPages }]) => ({
      name: `${layout}: ${workload}`,
      operations: readsPages ? Math.ceil(operations / 4) : operations,
      subjects: STORES.map(([name, store]) => ({
        name,
        spec: { suite: "rows", store, layout, workload, rows },
      })),
    }));
}

/** The rows of SQLite in a group, under the names of their workloads. */
function peersOf(group: LayoutName, measured: readonly MeasuredRow[]): MeasuredRow[] {
  return measured
    .filter((row) => row.case.startsWith(`${group}: `) && row.subject.startsWith("node:sqlite"))
    .map((row) => ({ ...row, case: row.case.slice(`${group}: `.length) }));
}

/** The geometric mean and the lowest of Khonsu's ratios to SQLite. */
export function summaryOf(group: LayoutName, measured: readonly MeasuredRow[]): Detail {
  const peers = peersOf(group, measured).sort((a, b) => a.ratio_to_khonsu - b.ratio_to_khonsu);
  const mean = Math.exp(peers.reduce((sum, row) => sum + Math.log(row.ratio_to_khonsu), 0) / peers.length);
  return {
    group,
    "geometric mean × SQLite": Number(mean.toPrecision(3)),
    "lowest × SQLite": Number(peers[0]!.ratio_to_khonsu.toPrecision(3)),
    "lowest workload": peers[0]!.case,
  };
}

export async function rows({ quick, progress, only, rows: size }: SuiteOptions): Promise<SuiteResult> {
  const options = { suite: "rows", rounds: quick ? 3 : 9, progress };
  const tableRows = size ?? (quick ? 10_000 : 100_000);
  const layouts = layoutsOf(only);
  const measured: MeasuredRow[] = [];
  const details: Detail[] = [];
  for (const each of layouts.flatMap((layout) => rowsCases(layout, tableRows, OPERATIONS)))
    measured.push(...(await compareScenarios(each, options)).rows);
  if (only === undefined || only === "whole-table") {
    const largeRows = size ?? (quick ? 100_000 : 1_000_000);
    // The garbage of the other cases would count as memory of the table.
    details.push(...(await memoryOfRows(largeRows)), ...(await indexBuilds(largeRows)));
    measured.push(...(await compare([sumCase(largeRows, quick ? 10 : 40)], options)));
  }
  return {
    rows: measured,
    details: [...details, ...layouts.map((layout) => summaryOf(layout, measured))],
    notes: [
      `Transactions run on ${tableRows.toLocaleString("en-US")} rows. Their figures are from CPU time.`,
      "The tables with a text or composite key have nulls, dates, a dictionary and a two-column index.",
    ],
  };
}
