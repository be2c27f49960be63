/** Counts the jobs of a route by function, for the status and its page. */
import type { TransactionContext } from "@khonsu/core";
import { FIRST_FUNCTION, failedPrefix, jobTable, STATE } from "./job-table.ts";

export interface JobSummary {
  readonly function: string;
  /** The jobs that have not ended, and those of them that are due. */
  readonly waiting: number;
  readonly due: number;
  /** The earliest due time in milliseconds since 1970; null if it is not known. */
  readonly nextAt: number | null;
  /** The last error of that job. */
  readonly error: string | null;
  /** Whether that job recurs. */
  readonly recurs: boolean;
  readonly failed: number;
  /** The primary key from which the failed jobs follow. */
  readonly failedFrom: string;
}

export async function summarizeJobs(
  tx: TransactionContext,
  route: string,
  now: number,
): Promise<JobSummary[]> {
  const table = jobTable(tx, route);
  const index = table.by("byDue");
  const summaries: JobSummary[] = [];
  for (let from = FIRST_FUNCTION; ;) {
    const columns = ["function", "state", "dueAt", "error"] as const;
    const [first] = (await index.page({ from: [from], limit: 1, columns })).rows;
    if (first === undefined) return summaries;
    const name = first.function;
    const failedFrom = failedPrefix(name);
    const failed = await table.count({ from: [failedFrom], to: [`${failedFrom}~`] });
    const waiting = (await index.count({ prefix: [name] })) - failed;
    // The due time of a failed job is that of its removal.
    const due = Math.min(waiting, await index.count({ from: [name], to: [name, new Date(now + 1)] }));
    const next = first.state === STATE.failed ? undefined : first;
    const [nextAt, error] = [next?.dueAt.getTime() ?? null, next?.error ?? null];
    const recurs = first.state === STATE.recurring;
    summaries.push({ function: name, waiting, due, nextAt, error, recurs, failed, failedFrom });
    from = `${name} `;
  }
}
