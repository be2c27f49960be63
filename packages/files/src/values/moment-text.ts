/** Parses dates and times in common forms: ISO 8601, 31.03.2024, 3/31/2024 9:30 PM, 31 Mar 2024, 20240331. */
import type { DateOrder } from "./cell-format.ts";

export interface Moment {
  /** Days since 1970. No date or timestamp of Arrow has 2^47 days or more, so a double is exact. */
  readonly days: number;
  /** The time of day; undefined for a date alone. */
  readonly time: TimeOfDay | undefined;
  /** How many seconds the time zone is ahead of UTC; undefined without a zone. */
  readonly offset: number | undefined;
}

export interface TimeOfDay {
  readonly seconds: number;
  /** The digits after the decimal point of the seconds. */
  readonly fraction: string;
}

const ISO = /^([+-]\d{6,}|\d{4})-(\d\d)-(\d\d)$/;
const YEAR_FIRST = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})$/;
const YEAR_LAST = /^(\d{1,2})([-/.])(\d{1,2})\2(\d{4})$/;
const NAMED_MONTH = /^(\d{1,2})[ -]([a-z]{3,9})\.?,?[ -](\d{4})$/i;
const MONTH_FIRST = /^([a-z]{3,9})\.? (\d{1,2}),? (\d{4})$/i;
const COMPACT = /^(\d{4})(\d\d)(\d\d)$/;
const TIME = /^(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])\.?m\.?)?$/i;
const ZONE = / ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)$/;
/** The date, and the time after a T, a blank, or a comma and a blank. */
const PARTS = /^(.*?\d)(?:(?:T|,? +)(\d{1,2}:.*))?$/;
const MONTHS = "january february march april may june july august september october november december".split(
  " ",
);

/** The orders in which a date can be read. If there are several, the text alone is ambiguous. */
export function ordersOf(date: string): readonly DateOrder[] {
  if (dateIn(date, "ymd") !== undefined && !YEAR_LAST.test(date)) return ["ymd"];
  return (["dmy", "mdy"] as const).filter((order) => dateIn(date, order) !== undefined);
}

/** Splits a text into the date, the time of day and the zone. */
export function splitMoment(text: string): readonly [string, string | undefined, string | undefined] {
  const [, date = text, clock] = PARTS.exec(text) ?? [];
  const zone = clock === undefined ? undefined : ZONE.exec(clock);
  return zone ? [date, clock!.slice(0, zone.index), zone[1]] : [date, clock, undefined];
}

/** @param order undefined accepts only dates that can be read in one way */
export function momentOf(text: string, order: DateOrder | undefined): Moment | undefined {
  const [date, clock, zone] = splitMoment(text);
  const days = daysOf(date, order);
  const time = clock === undefined ? undefined : timeOf(clock);
  if (days === undefined || (clock !== undefined && time === undefined)) return undefined;
  const offset = zone === undefined ? undefined : secondsOfZone(zone);
  if (zone !== undefined && offset === undefined) return undefined;
  return { days, time, offset };
}

/** @param order undefined accepts only dates that can be read in one way */
export function daysOf(date: string, order: DateOrder | undefined): number | undefined {
  if (order !== undefined) return dateIn(date, order);
  const [only, other] = ordersOf(date);
  return only === undefined || other !== undefined ? undefined : dateIn(date, only);
}

function dateIn(date: string, order: DateOrder): number | undefined {
  const iso = ISO.exec(date);
  if (iso !== null) return daysFrom(iso[1]!, iso[2]!, iso[3]!);
  const first = YEAR_FIRST.exec(date);
  if (first !== null) return daysFrom(first[1]!, first[3]!, first[4]!);
  const last = YEAR_LAST.exec(date);
  if (last !== null) {
    const [, a, mark, b, year] = last;
    // The form with a month, a point and a day is not in use.
    if (order === "ymd" || (order === "mdy" && mark === ".")) return undefined;
    return order === "dmy" ? daysFrom(year!, b!, a!) : daysFrom(year!, a!, b!);
  }
  const named = NAMED_MONTH.exec(date);
  if (named !== null) return daysFrom(named[3]!, monthOf(named[2]!), named[1]!);
  const month = MONTH_FIRST.exec(date);
  return month === null ? undefined : daysFrom(month[3]!, monthOf(month[1]!), month[2]!);
}

/**
 * Dates with a two-digit year. With points, day and month need two digits too, since 1.2.10 is more often a
 * version. Both patterns have the same three groups, so that `withCentury` can use either.
 */
const SHORT_YEAR_LAST = /^(\d\d?([-/])\d\d?\2|\d\d\.\d\d\.|\d\d?[ -][a-z]{3,9}[ -])(\d\d)(?=$|T|,? )/i;
const SHORT_YEAR_FIRST = /^()()(\d\d)(?=(?:-\d\d?-\d\d?|\/\d\d?\/\d\d?|\.\d\d\.\d\d)(?:$|T|,? ))/;

/** Expands a two-digit year as POSIX `strptime` does: 69 to 99 are 1969 to 1999, the others from 2000 on. */
export function withCentury(text: string, order: DateOrder): string {
  return text.replace(
    order === "ymd" ? SHORT_YEAR_FIRST : SHORT_YEAR_LAST,
    (_, before: string, _mark: string, year: string) => `${before}${Number(year) < 69 ? 20 : 19}${year}`,
  );
}

/** A date such as 20240331. It counts as a date only if the column's type says so. */
export function compactDays(digits: string): number | undefined {
  const found = COMPACT.exec(digits);
  return found === null ? undefined : daysFrom(found[1]!, found[2]!, found[3]!);
}

function monthOf(name: string): string {
  const text = name.toLowerCase();
  const at = MONTHS.findIndex((month) => month === text || month.slice(0, 3) === text);
  return String(text === "sept" ? 9 : at + 1);
}

/** Days since 1970 in the proleptic Gregorian calendar, for any year. Undefined if the day does not exist. */
function daysFrom(yearText: string, monthText: string, dayText: string): number | undefined {
  const year = Number(yearText);
  const month = Number(monthText);
  const day = Number(dayText);
  return isDay(year, month, day) ? daysSince1970(year, month, day) : undefined;
}

export function isDay(year: number, month: number, day: number): boolean {
  if (month < 1 || month > 12 || day < 1) return false;
  if (month !== 2) return day <= (month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31);
  return day <= (year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28);
}

export function daysSince1970(year: number, month: number, day: number): number {
  // The calculation uses years that begin in March, so that the leap day is the last day.
  const marchYear = month > 2 ? year : year - 1;
  const era = Math.floor(marchYear / 400);
  const yearOfEra = marchYear - era * 400;
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  const dayOfEra = yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

/** Parses a time of day in the 12-hour or the 24-hour form. */
export function timeOf(text: string): TimeOfDay | undefined {
  const [, hourText, minutes, seconds = "0", fraction = "", half] = TIME.exec(text) ?? [];
  if (hourText === undefined || Number(minutes) > 59 || Number(seconds) > 59) return undefined;
  let hour = Number(hourText);
  if (half !== undefined) {
    if (hour < 1 || hour > 12) return undefined;
    hour = (hour % 12) + (half.toLowerCase() === "p" ? 12 : 0);
  }
  return hour > 23 ? undefined : { seconds: hour * 3600 + Number(minutes) * 60 + Number(seconds), fraction };
}

function secondsOfZone(zone: string): number | undefined {
  if (/^[A-Z]/.test(zone)) return 0;
  const digits = zone.slice(1).replace(":", "").padEnd(4, "0");
  const [hours, minutes] = [Number(digits.slice(0, 2)), Number(digits.slice(2))];
  if (hours > 18 || minutes > 59) return undefined;
  return (zone.startsWith("-") ? -1 : 1) * (hours * 3600 + minutes * 60);
}

/**
 * The inverse of `daysSince1970`, in ISO 8601. Years above 9999 and below 0 have a sign and at least six
 * digits.
 */
export function isoDate(days: number): string {
  const shifted = days + 719_468;
  const era = Math.floor(shifted / 146_097);
  const dayOfEra = shifted - era * 146_097;
  const leapDays =
    Math.floor(dayOfEra / 1460) - Math.floor(dayOfEra / 36_524) + Math.floor(dayOfEra / 146_096);
  const yearOfEra = Math.floor((dayOfEra - leapDays) / 365);
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const fromMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * fromMarch + 2) / 5) + 1;
  const month = fromMarch < 10 ? fromMarch + 3 : fromMarch - 9;
  const year = era * 400 + yearOfEra + (month < 3 ? 1 : 0);
  const sign = year < 0 ? "-" : year > 9999 ? "+" : "";
  return `${sign}${String(Math.abs(year)).padStart(sign === "" ? 4 : 6, "0")}-${two(month)}-${two(day)}`;
}

export function two(value: number): string {
  return value < 10 ? `0${value}` : String(value);
}
