/** AP-40: a mutation with `everyMs` has one row, on its route, whose due time moves on with each run. */
import type { TransactionContext } from "@khonsu/core";
import type { App } from "../definition.ts";
import type { Environment } from "../execution/environment.ts";
import { createJobTable, jobTable, MARKER_SLOT, newJobId, recurringSlot, STATE } from "./job-table.ts";

/** A row that is less far ahead is left alone, or a node with a slow clock would repeat its last run. */
const CLOCK_ERROR_MS = 24 * 3_600_000;

/** The first multiple of the period after the time. Runs thus never drift, and missed ones collapse. */
export function nextRun(everyMs: number, time: number): Date {
  return new Date((Math.floor(time / everyMs) + 1) * everyMs);
}

/**
 * The recurring mutations of this route that have no row. A restore can replace the job table by one from
 * before their deployment.
 */
export async function missingRecurringJobs(
  tx: TransactionContext,
  { functions }: App,
  route: string,
): Promise<App["functions"] | undefined> {
  const missing = [];
  for (const [name, definition] of Object.entries(functions)) {
    if (definition.everyMs === undefined || definition.route !== route) continue;
    const row = await jobTable(tx, route).get(recurringSlot(name), { columns: ["id"] });
    if (row === undefined) missing.push([name, definition] as const);
  }
  return missing.length === 0 ? undefined : Object.fromEntries(missing);
}

/** It removes no row, because an older version of the app may be the last to start. */
export async function addRecurringJobs(
  tx: TransactionContext,
  functions: App["functions"],
  environment: Environment,
): Promise<void> {
  for (const [name, { everyMs, route }] of Object.entries(functions)) {
    if (everyMs === undefined) continue;
    const table = jobTable(tx, route);
    const slot = recurringSlot(name);
    const dueAt = nextRun(everyMs, environment.wallClock());
    if ((await table.get(MARKER_SLOT)) === undefined) await createJobTable(tx, route);
    const row = await table.get(slot);
    if (row === undefined) {
      const id = newJobId(environment);
      table.upsert({ slot, function: name, id, state: STATE.recurring, dueAt, attempt: 0, everyMs });
    } else if (+row.dueAt - +dueAt > (row.everyMs === everyMs ? everyMs + CLOCK_ERROR_MS : 0)) {
      // The period has become shorter, or a clock that was far ahead has set the time.
      await table.update(slot, { dueAt, everyMs });
    }
  }
}
