/**
 * AP-37: the stored jobs of one route. They are the rows of an ordinary table, so they are certified,
 * replicated, migrated and backed up with the writes of their calls. This file has the format of that table
 * (docs/internals/spec/jobs.md).
 */
import {
  date,
  type MaybePromise,
  optional,
  type RowOf,
  rowType,
  type TransactionContext,
} from "@khonsu/core";
import { Float64, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { internalsOf, PARTITION_PREFIX, type TableSummary } from "@khonsu/core/tables";
import { idPrefixAt } from "../call-id.ts";
import type { Environment } from "../execution/environment.ts";
import { routeOfTable, tableOfRoute } from "../route.ts";

const JobRow = rowType(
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
  },
  { key: "slot", indexes: { byDue: { on: ["function", "dueAt"] } } },
);

export type Job = RowOf<typeof JobRow>;

export const DUE_COLUMNS = ["slot", "function", "id", "state", "dueAt", "attempt"] as const;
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

/** The number is that of the format. */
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
export async function listJobTables(tx: TransactionContext, prefix = ""): Promise<TableSummary[]> {
  const list = (start: string) =>
    internalsOf(tx).listTables!({ prefix: start, bytesMin: Number.POSITIVE_INFINITY });
  const tables = [...(await list(prefix)), ...(await list(PARTITION_PREFIX + prefix))];
  return tables.filter(({ key }) => routeOfJobTable(key) !== undefined);
}

export function jobTable(tx: TransactionContext, route: string) {
  return tx.table(jobTableOf(route), JobRow);
}

export type JobTable = ReturnType<typeof jobTable>;

/** The name of a function has none of these separators, so slots of different kinds never collide. */
export const keyedSlot = (name: string, key: string): string => `${name}:${key}`;
export const recurringSlot = (name: string): string => `${name}*`;
export const failedSlot = ({ function: name, id }: Pick<Job, "function" | "id">): string => `${name}!${id}`;

/**
 * This row shows that the table is declared. A read of the table as a whole would conflict with every other
 * job. It belongs to no function, so it sorts before all jobs in the index.
 */
export const MARKER_SLOT = "declared";
export const FIRST_FUNCTION = "A";

const MARKER = { slot: MARKER_SLOT, function: "", id: "", state: "", dueAt: new Date(0), attempt: 0 };

/**
 * In a batch this evicts the call, and throws at once. A rejection would go unhandled if the next `add` in
 * the same `Promise.all` then threw.
 */
export function createJobTable(tx: TransactionContext, route: string): MaybePromise<void> {
  const defined = tx.defineTable(jobTableOf(route), JobRow);
  const mark = () => jobTable(tx, route).upsert(MARKER);
  return defined instanceof Promise ? defined.then(mark) : mark();
}

/** It is an idempotency key for other services, so it has 96 random bits after the time. */
export function newJobId({ runtime, wallClock }: Environment): string {
  const part = () =>
    Math.floor(runtime.random() * 2 ** 48)
      .toString(36)
      .padStart(10, "0");
  return `${idPrefixAt(wallClock())}-${part()}${part()}`;
}

/** AP-38: whether no other transaction has taken a step of the job since the runner saw it. */
export function isUnchanged(row: Job | undefined, { attempt, dueAt, id, state }: DueJob): row is Job {
  return row?.id === id && row.state === state && row.attempt === attempt && +row.dueAt === +dueAt;
}
