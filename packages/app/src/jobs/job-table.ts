/**
 * AP-37: the stored jobs of one route. They are the rows of an ordinary table, so they are certified,
 * replicated, migrated and backed up with the writes of their calls. This file has the format of that table
 * (docs/internals/spec/jobs.md).
 */
import { date, optional, type PageOptions, type RowOf, rowType, type TransactionContext } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { internalsOf, offeredInternalsOf, PARTITION_PREFIX, type TableSummary } from "@khonsu/core/tables";
import type { AppStore } from "../execution/call.ts";
import { routeOfTable, tableOfRoute } from "../route.ts";

/** Format 2 only adds optional columns and rows, so a table of format 1 needs no conversion. */
export const FORMAT = 2;

export const JobRow = rowType(
  {
    slot: new Utf8(),
    function: new Utf8(),
    id: new Utf8(),
    state: new Utf8(),
    dueAt: date(),
    attempt: new Int32(),
    args: optional(new Utf8()),
    error: optional(new Utf8()),
    outcome: optional(new Utf8()),
    postponedAt: optional(date()),
    everyMs: optional(new Float64()),
    cron: optional(new Utf8()),
    scheduledAt: optional(date()),
    origin: optional(new Utf8()),
    runner: optional(new Utf8()),
  },
  { key: "slot", indexes: { byDue: { on: ["function", "dueAt"] } } },
);

export type Job = RowOf<typeof JobRow>;

export const DUE_COLUMNS = ["slot", "function", "id", "state", "dueAt", "attempt", "runner"] as const;
/** What a runner has seen of a job. Each step of the job changes one of these columns. */
export type DueJob = Pick<Job, (typeof DUE_COLUMNS)[number]>;

export const STATE = {
  /** It may still be cancelled or replaced. */
  pending: "pending",
  recurring: "recurring",
  /** An attempt of the action has begun. */
  started: "started",
  /** The action has its outcome, and only `finish` is left. */
  finishing: "finishing",
  /** It never runs again, and is removed at its due time. */
  failed: "failed",
} as const;

/** The `runner` of a job that has to run singly, while it does not run (AP-52). */
export const NO_RUNNER = "";

/** The `runner` of an action during its `run`. If the lease ends with one of these, it was interrupted. */
export const RUN = { together: "run", singly: "single run" } as const;

export function isInRun({ runner, state }: DueJob): boolean {
  return state === STATE.started && (runner === RUN.together || runner === RUN.singly);
}

/** Whether the job has been interrupted, and so has to run singly. */
export function wasInterrupted({ runner }: DueJob): boolean {
  return runner !== null && runner !== RUN.together;
}

/** The number is that of the oldest format whose readers can use the table. */
const NAME = "khonsu.jobs.v1";

/** This function and its inverse below are all that knows where a route keeps its jobs. */
export function jobTableOf(route: string): string {
  return tableOfRoute(route, NAME);
}

/** Undefined if the key is not that of a job table. */
export function routeOfJobTable(key: string): string | undefined {
  return routeOfTable(key, NAME);
}

/**
 * The job tables of the routes with a prefix. A cluster lists only the declared tables, and sends no rows.
 */
export async function listJobTables(
  tx: TransactionContext,
  prefix = "",
  isListed?: IsListed,
): Promise<TableSummary[]> {
  const list = (start: string) =>
    internalsOf(tx).listTables({ prefix: start, bytesMin: Number.POSITIVE_INFINITY, isListed });
  const tables = [...(await list(prefix)), ...(await list(PARTITION_PREFIX + prefix))];
  return tables.filter(({ key }) => routeOfJobTable(key) !== undefined);
}

/** Selects the shards of a listing. Only a cluster calls it. */
type IsListed = (shard: number) => boolean;

export type JobStore = Pick<AppStore, "transact">;

/** For the reads of job tables that decide no commit. They conflict with nothing. */
export const READING = { isolation: "repeatable-read", readOnly: true } as const;

export async function routesWithJobs(
  store: JobStore,
  timeout?: number,
  isListed?: IsListed,
): Promise<string[]> {
  const keys = await store.transact(
    async (tx) => {
      const found = offeredInternalsOf(tx).findKeys?.((key) => routeOfJobTable(key) !== undefined);
      return found ?? (await listJobTables(tx, "", isListed)).map(({ key }) => key);
    },
    { ...READING, timeout },
  );
  return keys.flatMap((key) => routeOfJobTable(key) ?? []);
}

/** The jobs of a route, or of one function there. Each page is read at its own time. */
export async function* pagesOfJobs(store: JobStore, route: string, name?: string): AsyncGenerator<Job[]> {
  // The separators in slots sort before "A", and so do the digits that may continue a name.
  const to = name === undefined ? undefined : [`${name}A`];
  for (let from: string | undefined = name ?? ""; from !== undefined;) {
    const range: PageOptions = { from: [from], ...(to && { to }), limit: PAGE_ROWS };
    const { rows } = await store.transact((tx) => jobTable(tx, route).page(range), READING);
    yield rows.filter((row) => (name === undefined ? row.function !== "" : row.function === name));
    from = rows.length < PAGE_ROWS ? undefined : `${rows.at(-1)!.slot}\0`;
  }
}

const PAGE_ROWS = 200;

export function jobTable(tx: TransactionContext, route: string) {
  return tx.table(jobTableOf(route), JobRow);
}

export type JobTable = ReturnType<typeof jobTable>;

/** The name of a function has none of these separators, so slots of different kinds never collide. */
export const recurringSlot = (name: string): string => `${name}*`;
export const claimSlot = (name: string): string => `${name}?`;
export const failedPrefix = (name: string): string => `${name}!`;

/** @param tenant the values of the partition columns, as a JSON array (AP-50) */
export const keyedSlot = (name: string, key: string, tenant?: string): string =>
  tenant === undefined ? `${name}:${key}` : `${name}@${tenant}:${key}`;

/** It ends like the former slot, so that the job gets its key back if it is retried. */
export const failedSlot = ({ function: name, id, slot }: Job): string =>
  failedPrefix(name) + id + slot.slice(name.length);

/** The slot that a job has while it has not failed. Format 1 forgets the key of a failed job. */
export function liveSlotOf({ everyMs, function: name, id, slot, state }: Job): string {
  if (state !== STATE.failed) return slot;
  const rest = slot.slice(failedPrefix(name).length + id.length);
  return rest !== "" ? name + rest : everyMs === null ? keyedSlot(name, id) : recurringSlot(name);
}

const KEYED = /^(?:@\[(?:"(?:[^"\\]|\\.)*",?)*\])?:(.*)$/s;

/** Undefined for a recurring job. */
export function keyOf(job: Job): string | undefined {
  return KEYED.exec(liveSlotOf(job).slice(job.function.length))?.[1];
}

/** No function sorts before this, whereas the rows that are no jobs do. */
export const FIRST_FUNCTION = "A";

/** The columns of a row that is no job. */
export const NO_JOB = { function: "", id: "", state: "", dueAt: new Date(0), attempt: 0 } as const;

/** AP-38: whether no other transaction has taken a step of the job since the runner saw it. */
export function isUnchanged(row: Job | undefined, { attempt, dueAt, id, runner, state }: DueJob): row is Job {
  // A long single run clears its mark, and may not learn whether that has committed.
  if (row?.runner !== runner && !(runner === RUN.singly && row?.runner === NO_RUNNER)) return false;
  return row?.id === id && row.state === state && row.attempt === attempt && +row.dueAt === +dueAt;
}
