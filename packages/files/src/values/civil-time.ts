/**
 * Converts dates, times and durations to text and back without loss, in every unit of Arrow. The integers
 * stay bigints and are never converted to doubles.
 */
import { TimeUnit } from "@khonsu/core/apache-arrow";
import type { DateOrder } from "./cell-format.ts";
import {
  compactDays,
  daysOf,
  isoDate,
  type Moment,
  momentOf,
  ordersOf,
  splitMoment,
  timeOf,
  two,
  withCentury,
} from "./moment-text.ts";

const PER_SECOND: Readonly<Record<TimeUnit, bigint>> = {
  [TimeUnit.SECOND]: 1n,
  [TimeUnit.MILLISECOND]: 1000n,
  [TimeUnit.MICROSECOND]: 1_000_000n,
  [TimeUnit.NANOSECOND]: 1_000_000_000n,
};
const SECONDS_A_DAY = 86_400n;
const COUNT = /^-?\d+$/;
const DURATION = /^(-?)PT(\d+)(?:\.(\d{1,9}))?S$/;
/** An interval without months has a fixed length, at 24 hours to the day. */
const INTERVAL = /^P0M(-?\d+)DT(-?)([\d.]+)S$/;
/** Compact forms such as 20240331, 202403310930 and 20240331093000. */
const COMPACT = /^(\d{8})(?:(\d\d)(\d\d)(\d\d)?)?$/;
const COMPACT_TIME = /^(\d\d)(\d\d)(\d\d)?$/;
/**
 * The unit of a count since 1970, by its number of digits. This is unambiguous for the years 1973 to 2286.
 */
const COUNT_UNITS: Readonly<Record<number, TimeUnit>> = {
  9: TimeUnit.SECOND,
  10: TimeUnit.SECOND,
  12: TimeUnit.MILLISECOND,
  13: TimeUnit.MILLISECOND,
  15: TimeUnit.MICROSECOND,
  16: TimeUnit.MICROSECOND,
  18: TimeUnit.NANOSECOND,
  19: TimeUnit.NANOSECOND,
};

/** @param days days since 1970 */
export function dateText(days: bigint): string {
  return isoDate(Number(days));
}

export function timestampText(count: bigint, unit: TimeUnit, hasZone: boolean): string {
  const { seconds, fraction } = split(count, unit);
  const inDay = ((seconds % SECONDS_A_DAY) + SECONDS_A_DAY) % SECONDS_A_DAY;
  return `${isoDate(Number((seconds - inDay) / SECONDS_A_DAY))}T${clockText(inDay)}${fraction}${hasZone ? "Z" : ""}`;
}

/** The text of a time of day. A count outside of a day is written as a plain number. */
export function timeText(count: bigint, unit: TimeUnit): string {
  const { seconds, fraction } = split(count, unit);
  return seconds < 0n || seconds >= SECONDS_A_DAY ? String(count) : `${clockText(seconds)}${fraction}`;
}

export function durationText(count: bigint, unit: TimeUnit): string {
  const { seconds, fraction } = split(count < 0n ? -count : count, unit);
  return `${count < 0n ? "-" : ""}PT${seconds}${fraction}S`;
}

/**
 * @returns days since 1970
 * @throws RangeError that states what was expected
 */
export function parseDate(text: string, order?: DateOrder): bigint {
  const days = daysOf(text, order) ?? compactDays(text) ?? midnightOf(text, order);
  if (days === undefined) throw new RangeError(openOrder(text) ?? "is not a date such as 2026-11-22");
  return BigInt(days);
}

/** A date that is written with a time of midnight, as spreadsheets and pandas do. */
function midnightOf(text: string, order: DateOrder | undefined): number | undefined {
  const moment = momentOf(text, order);
  const isMidnight = moment?.time?.seconds === 0 && !/[1-9]/.test(moment.time.fraction);
  return isMidnight && moment.offset === undefined ? moment.days : undefined;
}

/**
 * Parses a point in time. If the column has a time zone, a time without one is read as UTC.
 * @throws RangeError
 */
export function parseTimestamp(text: string, unit: TimeUnit, hasZone: boolean, order?: DateOrder): bigint {
  if (/^\d+$/.test(text)) return fromDigits(text, unit);
  const moment = momentOf(text, order);
  if (moment === undefined)
    throw new RangeError(openOrder(text) ?? "is not a time such as 2026-11-22T13:45:00Z");
  if (moment.offset !== undefined && !hasZone)
    throw new RangeError("has a time zone, but the column has none");
  return countOf(moment, unit);
}

function countOf({ days, time, offset = 0 }: Moment, unit: TimeUnit): bigint {
  const seconds = BigInt(days) * SECONDS_A_DAY + BigInt((time?.seconds ?? 0) - offset);
  return seconds * PER_SECOND[unit] + fractionCount(time?.fraction ?? "", unit);
}

/**
 * Digits alone are a compact date and time, or a count since 1970 with as many digits as present dates have.
 */
function fromDigits(text: string, unit: TimeUnit): bigint {
  const [, date, hours, minutes, seconds = "00"] = COMPACT.exec(text) ?? [];
  const days = date === undefined ? undefined : compactDays(date);
  const time = hours === undefined ? undefined : timeOf(`${hours}:${minutes}:${seconds}`);
  if (days !== undefined && (hours === undefined || time !== undefined))
    return countOf({ days, time, offset: undefined }, unit);
  const counted = COUNT_UNITS[text.length];
  if (counted === undefined || text.startsWith("0"))
    throw new RangeError("is not a time such as 2026-11-22T13:45:00Z");
  const scaled = BigInt(text) * PER_SECOND[unit];
  if (scaled % PER_SECOND[counted] !== 0n) throw new RangeError("is finer than the unit of the column");
  return scaled / PER_SECOND[counted];
}

/** Advice for a date that can be read in two orders. */
function openOrder(text: string): string | undefined {
  if (withCentury(text, "dmy") !== text)
    return "has a two-digit year: specify the order with --dates dmy, --dates mdy or --dates ymd";
  if (ordersOf(splitMoment(text)[0]).length < 2) return undefined;
  return "can be read with the day or the month first: specify --dates dmy or --dates mdy";
}

/** @throws RangeError */
export function parseTime(text: string, unit: TimeUnit): bigint {
  const [, hours, minutes, seconds = "00"] = COMPACT_TIME.exec(text) ?? [];
  const time = timeOf(hours === undefined ? text : `${hours}:${minutes}:${seconds}`);
  if (time === undefined) throw new RangeError("is not a time of day such as 13:45:00");
  return BigInt(time.seconds) * PER_SECOND[unit] + fractionCount(time.fraction, unit);
}

/** @throws RangeError */
export function parseDuration(text: string, unit: TimeUnit): bigint {
  if (COUNT.test(text)) return BigInt(text);
  const [, days, timeSign, time] = text.match(INTERVAL) ?? [];
  if (days !== undefined)
    return BigInt(days) * 86_400n * PER_SECOND[unit] + parseDuration(`${timeSign}PT${time}S`, unit);
  const [, sign, seconds, fraction] = text.match(DURATION) ?? [];
  if (seconds === undefined) throw new RangeError("is not a duration such as PT1.5S");
  const count = BigInt(seconds) * PER_SECOND[unit] + fractionCount(fraction ?? "", unit);
  return sign === "-" ? -count : count;
}

function split(count: bigint, unit: TimeUnit): { readonly seconds: bigint; readonly fraction: string } {
  const per = PER_SECOND[unit];
  const rest = ((count % per) + per) % per;
  const digits = String(rest)
    .padStart(String(per).length - 1, "0")
    .replace(/0+$/, "");
  return { seconds: (count - rest) / per, fraction: rest === 0n ? "" : `.${digits}` };
}

function clockText(secondsInDay: bigint): string {
  const seconds = Number(secondsInDay);
  return `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
}

function fractionCount(fraction: string, unit: TimeUnit): bigint {
  const digits = String(PER_SECOND[unit]).length - 1;
  if (/[1-9]/.test(fraction.slice(digits))) throw new RangeError("is finer than the unit of the column");
  return BigInt(fraction.slice(0, digits).padEnd(digits, "0") || "0");
}
