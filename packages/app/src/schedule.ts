/** When a recurring mutation runs: at the multiples of a period, or by a cron expression in a time zone. */

import { messageOf } from "@khonsu/core/errors";
import { Cron } from "croner";

export interface Schedule {
  readonly everyMs: number | null;
  /** The expression and its time zone, as text that changes if either does. */
  readonly cron: string | null;
  /** The first run after this time, in milliseconds since 1970. */
  next(time: number): number;
}

interface ScheduleOptions {
  readonly everyMs?: number | undefined;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
}

/** The latest time that a `Date` holds. */
const NEVER = 8.64e15;
const schedules = new WeakMap<ScheduleOptions, Schedule>();

/** Undefined for a function that does not recur. */
export function scheduleOf(options: ScheduleOptions): Schedule | undefined {
  const { cron, everyMs, timeZone = "UTC" } = options;
  if (everyMs === undefined && cron === undefined) return undefined;
  if (!schedules.has(options))
    schedules.set(options, cron === undefined ? periodic(everyMs!) : calendar(cron, timeZone));
  return schedules.get(options);
}

/** Why the options are no schedule. Undefined if they are one, or if the function does not recur. */
export function problemOfSchedule({ cron, everyMs, timeZone }: ScheduleOptions): string | undefined {
  if (cron === undefined) return timeZone === undefined ? undefined : "timeZone needs cron";
  if (everyMs !== undefined) return "give either everyMs or cron";
  // The library would take text with a colon for a single date.
  if (typeof cron !== "string" || cron.includes(":")) return 'cron must be an expression such as "0 9 * * *"';
  try {
    new Intl.DateTimeFormat("en", { timeZone });
  } catch {
    return 'timeZone must be a name such as "Europe/Berlin"';
  }
  try {
    return calendar(cron, timeZone ?? "UTC").next(0) === NEVER ? "cron matches no date" : undefined;
  } catch (error) {
    return `cron is invalid: ${messageOf(error)}`;
  }
}

/** Runs at multiples never drift, and missed ones collapse. */
function periodic(everyMs: number): Schedule {
  return { everyMs, cron: null, next: (time) => (Math.floor(time / everyMs) + 1) * everyMs };
}

function calendar(expression: string, timezone: string): Schedule {
  // Without a function it sets no timer. With this rule, listed times run once when the clocks change.
  const cron = new Cron(expression, { timezone, mode: "5-or-6-parts", fixedTimeRule: "no-wildcard" });
  const next = (time: number): number => cron.nextRun(new Date(time))?.getTime() ?? NEVER;
  return { everyMs: null, cron: `${expression} ${timezone}`, next };
}
