/** Order entry, derived from TPC-C: embedded beside SQLite, and as functions beside PostgreSQL. */
import { Contest } from "../orders/contest.ts";
import { GROUPS, type Group, sweep } from "../orders/groups.ts";
import { soak } from "../orders/soak.ts";
import { scaleOf } from "../orders/workload/distributions.ts";
import { count } from "../report/count.ts";
import type { SuiteResult } from "../report/row.ts";
import type { PlanOptions, SuiteOptions } from "./suite.ts";

/** The values of `--only`. */
export const ORDER_GROUPS: readonly string[] = Object.keys(GROUPS);

/** pgbench runs only for whole seconds. */
const FULL = { items: 100_000, rounds: 5, seconds: 2, warmSeconds: 1, compileSeconds: 10 };
const QUICK = { items: 10_000, rounds: 2, seconds: 1, warmSeconds: 0, compileSeconds: 2 };

export function minutesOfOrders({ quick, sweep, soak }: PlanOptions): number {
  if (soak !== undefined) return soak + (quick ? 0.3 : 1.5);
  if (sweep) return quick ? 1.2 : 7;
  return quick ? 1.8 : 10;
}

export async function orders(options: SuiteOptions): Promise<SuiteResult> {
  const { quick, progress, rows, warehouses = 2 } = options;
  const { items, ...lengths } = quick ? QUICK : FULL;
  const scale = scaleOf(warehouses, rows ?? items);
  const results: SuiteResult[] = [];
  for (const group of groupsOf(options)) {
    await using contest = new Contest({ ...lengths, scale, progress });
    results.push(await group(contest));
  }
  return {
    ...results[0],
    rows: results.flatMap((result) => result.rows),
    details: results.flatMap((result) => result.details),
    notes: [
      "The workload is derived from TPC-C, but its figures cannot be compared with published results.",
      `Warehouses: ${warehouses}. Items: ${count(scale.items)}. All five kinds of transaction count.`,
      "Khonsu is always serializable. PostgreSQL is always one server, and its client is pgbench.",
      "A restart lasts until one transaction of each kind has run. Of three nodes, the largest is shown.",
    ],
  };
}

function groupsOf({ only, sweep: isSweep, soak: minutes }: SuiteOptions): Group[] {
  if (minutes !== undefined) return [(contest) => soak(contest, minutes * 60)];
  if (isSweep) return [sweep];
  return ORDER_GROUPS.filter((name) => only === undefined || name === only).map((name) => GROUPS[name]!);
}
