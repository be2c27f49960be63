/** Writes the numbers, dates and times of cells as the text that the CSV reader gives their type. */
import { isoDate, momentOf, timeOf, two } from "../values/moment-text.ts";
import type { FormatKind } from "./number-format.ts";

const DAY_MS = 86_400_000;
/** Day 0 of each date system, in days since 1970 (ECMA-376 part 1, 18.17.4). */
const [EPOCH_1900, EPOCH_1904] = [-25_569, -24_107];
/** The years 1 to 9999, in days since 1970. */
const [FIRST_DAY, LAST_DAY] = [-719_162, 2_932_896];
/** The 1900 system counts a 29 February 1900, which did not exist. */
const FALSE_LEAP_DAY = 60;
/** Under a time format, a smaller value is a sum of hours and not a moment in the calendar's first year. */
const FIRST_YEAR_DAYS = 367;
const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;

/** @param value the content of a cell of the type "n" */
export function numberCellText(value: string, kind: FormatKind, is1904: boolean): string {
  if (!NUMBER.test(value)) return JSON.stringify(value);
  // Excel's times have milliseconds. Further digits are the rounding error of the fraction of a day.
  const text = kind === "number" ? undefined : serialText(Math.round(Number(value) * DAY_MS), kind, is1904);
  // An integer keeps its digits, since a double may lose some.
  return text ?? (/^-?(?:0|[1-9]\d*)$/.test(value) ? value : String(Number(value)));
}

/** @param value the content of a cell of the type "d", in ISO 8601 */
export function isoCellText(value: string, kind: FormatKind, is1904: boolean): string {
  // Excel writes more digits than nanoseconds have.
  const text = value.replace(/(\.\d{9})\d+/, "$1");
  const moment = momentOf(text, "ymd");
  const time = moment === undefined ? timeOf(text.replace(/^T|Z$/g, "")) : moment.time;
  const seconds = time === undefined ? 0 : Number(`${time.seconds}.${time.fraction}`);
  const clock = Math.round(1000 * (seconds - (moment?.offset ?? 0)));
  if (moment === undefined) return time === undefined ? JSON.stringify(value) : durationText(clock);
  const ms = moment.days * DAY_MS + clock;
  const serial = ms - (is1904 ? EPOCH_1904 : EPOCH_1900) * DAY_MS;
  return isDuration(serial, kind) ? durationText(serial) : momentText(ms);
}

/** @returns undefined outside the calendar, where Excel shows no date either */
function serialText(ms: number, kind: FormatKind, is1904: boolean): string | undefined {
  const day = Math.floor(ms / DAY_MS);
  const epoch = is1904 ? EPOCH_1904 : EPOCH_1900;
  if (!(epoch + day >= FIRST_DAY && epoch + day <= LAST_DAY)) return undefined;
  // In the 1900 system, day 0 is no date.
  if (isDuration(ms, kind) || (day === 0 && !is1904)) return durationText(ms);
  if (is1904 || day < 0 || day > FALSE_LEAP_DAY) return momentText(epoch * DAY_MS + ms);
  const text = momentText((epoch + 1) * DAY_MS + ms);
  return day === FALSE_LEAP_DAY ? text.replace("03-01", "02-29") : text;
}

function isDuration(ms: number, kind: FormatKind): boolean {
  return kind === "duration" || (kind === "time" && Math.abs(ms) < FIRST_YEAR_DAYS * DAY_MS);
}

/** @param ms since 1970 */
function momentText(ms: number): string {
  const days = Math.floor(ms / DAY_MS);
  const clock = ms - days * DAY_MS;
  return clock === 0 ? isoDate(days) : `${isoDate(days)}T${durationText(clock)}`;
}

function durationText(ms: number): string {
  if (ms < 0) return `-${durationText(-ms)}`;
  const seconds = Math.floor(ms / 1000);
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  return parts.map(two).join(":") + (ms % 1000 === 0 ? "" : `.${String(ms % 1000).padStart(3, "0")}`);
}
