/** AP-40: a recurring mutation has one row, on its route, whose due time moves on with each run. */
import type { TransactionContext } from "@khonsu/core";
import type { Environment } from "../execution/environment.ts";
import type { RoutedApp } from "../partition-routes.ts";
import { type Schedule, scheduleOf } from "../schedule.ts";
import { newJobId } from "./job-id.ts";
import { withOtherNames } from "./job-keys.ts";
import { JobLocations } from "./job-locations.ts";
import { type JobSettings, openJobTable } from "./job-settings.ts";
import { type Job, jobTable, recurringSlot, STATE } from "./job-table.ts";

/** By how much clocks may differ. A node whose clock is slower by more may repeat the last run. */
const CLOCK_ERROR_MS = 60_000;

export interface Recurring {
  readonly name: string;
  /** Filled in. It is the same for all versions of the app (AP-49). */
  readonly route: string;
  readonly schedule: Schedule;
  /** The names that only other versions have for the function. */
  readonly foreignNames: readonly string[];
}

export function recurringOf({ defined, partitions }: RoutedApp, settings: JobSettings): Recurring[] {
  return Object.entries(defined).flatMap(([name, definition], i, entries) => {
    const schedule = scheduleOf(definition);
    // A function that is being renamed runs only under its last name.
    if (schedule === undefined || entries.findLastIndex(([, each]) => each === definition) !== i) return [];
    const origin = { route: definition.route, args: {}, caller: name };
    const { route } = new JobLocations(settings, partitions).homeOf(origin);
    const foreignNames = withOtherNames([name], settings).filter((each) => !Object.hasOwn(defined, each));
    return { name, route, schedule, foreignNames };
  });
}

/** The time for which a row runs next. In a row of format 1, `scheduledAt` may be that of an earlier run. */
export function periodOf({ dueAt, scheduledAt }: Job, schedule: Schedule): Date {
  return scheduledAt === null || schedule.next(+dueAt - 1) === +dueAt ? dueAt : scheduledAt;
}

/** The columns of a row that waits for its first run after this time. */
export function waitingAfter(time: number, { cron, everyMs, next }: Schedule) {
  return { dueAt: new Date(next(time)), everyMs, cron, attempt: 0, scheduledAt: null, postponedAt: null };
}

/**
 * Those that have no row, as after a restore, or whose row a wrong clock has set far ahead.
 *
 * @param now undefined if the clock is not to be compared
 */
export async function brokenRecurringJobs(
  tx: TransactionContext,
  recurring: readonly Recurring[],
  now: number | undefined,
): Promise<Recurring[]> {
  const broken: Recurring[] = [];
  for (const each of recurring) {
    const row = await jobTable(tx, each.route).get(recurringSlot(each.name));
    const isAhead =
      row && now !== undefined && hasSchedule(row, each.schedule) && isFarAhead(row, each.schedule, now);
    if (row === undefined ? !(await isRenamed(tx, each)) : isAhead) broken.push(each);
  }
  return broken;
}

/** Whether another version has given the row its own name. A second row would run each period again. */
async function isRenamed(tx: TransactionContext, { foreignNames, route }: Recurring): Promise<boolean> {
  const rows = await Promise.all(foreignNames.map((name) => jobTable(tx, route).get(recurringSlot(name))));
  return rows.some((row) => row !== undefined);
}

/** It removes no row of another function, because an older version of the app may be the last to start. */
export async function addRecurringJobs(
  tx: TransactionContext,
  { defined }: RoutedApp,
  recurring: readonly Recurring[],
  environment: Environment,
): Promise<void> {
  for (const { foreignNames, name, route, schedule } of recurring) {
    const [table, slot, now] = [jobTable(tx, route), recurringSlot(name), environment.wallClock()];
    const waiting = waitingAfter(now, schedule);
    await openJobTable(tx, route);
    let row = await table.get(slot);
    const known = Object.keys(defined).filter((each) => each !== name && defined[each] === defined[name]);
    for (const former of [...known, ...foreignNames]) {
      const renamed = await table.get(recurringSlot(former));
      if (renamed === undefined) continue;
      await table.delete(renamed.slot);
      if (row !== undefined) continue;
      row = { ...renamed, slot, function: name };
      table.upsert(row);
    }
    if (row === undefined)
      table.upsert({ ...waiting, slot, function: name, id: newJobId(environment), state: STATE.recurring });
    else if (hasSchedule(row, schedule) ? isFarAhead(row, schedule, now) : followsAtOnce(row, waiting, now))
      await table.update(slot, waiting);
  }
}

function hasSchedule(row: Job, { cron, everyMs }: Schedule): boolean {
  return row.everyMs === everyMs && (everyMs !== null || row.cron === cron);
}

function isFarAhead({ dueAt }: Job, { next }: Schedule, now: number): boolean {
  // The first test spares most reads of a table the evaluation of a cron expression.
  return +dueAt > now + CLOCK_ERROR_MS && +dueAt > next(next(now)) + CLOCK_ERROR_MS;
}

/** A longer period begins after the next run, but a calendar must not run at a time that it does not name. */
function followsAtOnce({ dueAt }: Job, changed: Pick<Job, "cron" | "dueAt">, now: number): boolean {
  return +dueAt > (changed.cron === null ? +changed.dueAt : now);
}
