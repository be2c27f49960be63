/** The jobs of the whole cluster by route and function, as the status page shows them. */
import {
  describeRoute,
  type JobSummary,
  listJobTables,
  routeOfJobTable,
  summarizeJobs,
} from "@khonsu/app/internal";
import type { TransactionContext } from "@khonsu/core";

export interface JobsView {
  /** Milliseconds since 1970. */
  readonly now: number;
  readonly jobs: readonly (JobSummary & { readonly route: string; readonly table: string })[];
  /** How many further routes with jobs have the prefix. */
  readonly omitted: number;
}

const ROUTES_MAX = 100;

export async function jobsView(tx: TransactionContext, prefix: string, now: number): Promise<JobsView> {
  const tables = await listJobTables(tx, prefix);
  // A job table without jobs keeps one row.
  const routes = tables.flatMap(({ key, rows }) =>
    rows <= 1 ? [] : { route: routeOfJobTable(key)!, table: key },
  );
  const jobs = await Promise.all(
    routes.slice(0, ROUTES_MAX).map(async (each) =>
      (await summarizeJobs(tx, each.route, now)).map((summary) => ({
        ...each,
        route: describeRoute(each.route),
        ...summary,
      })),
    ),
  );
  return { now, jobs: jobs.flat(), omitted: routes.length - jobs.length };
}
