/** When a recurring mutation runs: at the multiples of a period, or by a cron expression in a time zone. */

import { messageOf } from "@khonsu/core/errors";
import { Cron, CronPattern } from "croner";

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

/**
 * Croner only finds the matching readings of a wall clock, as if that showed UTC. Its own conversion to a
 * time zone loses runs where the clocks change at midnight. Between two changes of the clocks, a reading and
 * its time differ by a constant offset, so `next` searches one such stretch after the other.
 *
 * An expression with `*` or a step in its time follows the clock. A fixed time runs once, however: at the
 * change if the clock skips it, and only the first time if the clock repeats it.
 */
function calendar(expression: string, timeZone: string): Schedule {
  const rules = { mode: "5-or-6-parts", fixedTimeRule: "no-wildcard" } as const;
  // Without a function it sets no timer.
  const cron = new Cron(expression, { ...rules, utcOffset: 0 });
  const { isFixedTime } = new CronPattern(expression, undefined, rules);
  const next = (time: number): number => {
    for (let from = Math.floor(time) + 1; from < NEVER;) {
      const { start, end, offset, formerOffset } = stretchAt(from, timeZone);
      // A fixed time continues from the last reading before the change, also if the clock has jumped.
      const atChange = start + formerOffset;
      const earliest = !isFixedTime
        ? from + offset
        : from === start
          ? atChange
          : Math.max(atChange, from + offset);
      const reading = cron.nextRun(new Date(earliest - 1));
      if (reading === null) break;
      const at = Math.max(start, +reading - offset);
      if (at < end) return at;
      from = end;
    }
    return NEVER;
  };
  return { everyMs: null, cron: `${expression} ${timeZone}`, next };
}

/** The time from one change of a zone's clocks to the next. All members are in milliseconds. */
interface Stretch {
  readonly start: number;
  readonly end: number;
  /** By how much the clocks are ahead of UTC, and were before `start`. */
  readonly offset: number;
  readonly formerOffset: number;
}

function stretchAt(time: number, timeZone: string): Stretch {
  // The default also works in a browser without Temporal.
  if (timeZone === "UTC") return { start: -NEVER, end: NEVER, offset: 0, formerOffset: 0 };
  const at = (each: number) => Temporal.Instant.fromEpochMilliseconds(each).toZonedDateTimeISO(timeZone);
  const offsetAt = (each: number) => at(each).offsetNanoseconds / 1e6;
  // The search excludes its own time, and a change at `time` begins this stretch.
  const start = at(time + 1).getTimeZoneTransition("previous")?.epochMilliseconds;
  const end = at(time).getTimeZoneTransition("next")?.epochMilliseconds ?? NEVER;
  return { start: start ?? -NEVER, end, offset: offsetAt(time), formerOffset: offsetAt((start ?? time) - 1) };
}
