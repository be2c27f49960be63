/**
 * Reads which jobs of a route are due. The index is ordered by function first, so a backlog of one function
 * hides no job of another, and jobs that are not due cost one row for each function, however many they are.
 */
import type { TransactionContext } from "@khonsu/core";
import { DUE_COLUMNS, type DueJob, FIRST_FUNCTION, jobTable } from "./job-table.ts";

export interface DueJobs {
  /** Only the functions that have due jobs, each with its earliest ones. */
  readonly byFunction: ReadonlyMap<string, { readonly jobs: readonly DueJob[]; readonly hasMore: boolean }>;
  /** When the next job is due, of the functions without `hasMore`. Infinite if there is none. */
  readonly nextAt: number;
}

/** @param limitOf how many rows of a function are wanted; undefined if its jobs do not run at present */
export async function readDueJobs(
  tx: TransactionContext,
  route: string,
  now: number,
  limitOf: (name: string) => number | undefined,
): Promise<DueJobs> {
  const table = jobTable(tx, route);
  const byFunction = new Map<string, { jobs: DueJob[]; hasMore: boolean }>();
  let nextAt = Number.POSITIVE_INFINITY;
  for (let from = FIRST_FUNCTION; ;) {
    const [first] = (await table.by("byDue").page({ from: [from], limit: 1, columns: DUE_COLUMNS })).rows;
    if (first === undefined) return { byFunction, nextAt };
    const name = first.function;
    from = `${name} `;
    if (+first.dueAt > now) {
      nextAt = Math.min(nextAt, +first.dueAt);
      continue;
    }
    const limit = limitOf(name);
    if (limit === undefined) continue;
    const page = limit > 0 && (await table.by("byDue").page({ prefix: [name], limit, columns: DUE_COLUMNS }));
    const rows = page ? page.rows : [];
    const jobs = rows.filter(({ dueAt }) => +dueAt <= now);
    byFunction.set(name, { jobs, hasMore: jobs.length === limit });
    if (jobs.length < rows.length) nextAt = Math.min(nextAt, +rows[jobs.length]!.dueAt);
  }
}
