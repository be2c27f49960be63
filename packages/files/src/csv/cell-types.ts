/**
 * Decides which types the text of a cell fits, as a set of bits. A text fits a type if the value, printed
 * again, reads the same to a person. So 2.50 is the number 2.5, but 00123, +41 and 52e7310 are text.
 */

import { momentOf, ordersOf, splitMoment } from "../values/moment-text.ts";
import { keepsDigits, type NumberParts, numberParts, toDouble, wholeOf } from "../values/number-text.ts";

export const BOOL = 1;
/** A 64-bit integer, in a column whose decimal mark is a point or a comma. */
export const WHOLE_POINT = 2;
export const WHOLE_COMMA = 4;
export const FLOAT_POINT = 8;
export const FLOAT_COMMA = 16;
/** Dates and times by the order of day, month and year. */
export const TIME_YMD = 32;
export const TIME_DMY = 64;
export const TIME_MDY = 128;
/** All types. No cell has excluded any of them yet. */
export const ANY = 255;

/** Facts about the cells, in addition to the types that fit. */
export const SEEN_VALUE = 256;
/** A number that is neither infinite nor NaN. */
export const SEEN_NUMBER = 512;
/** nan or inf, spelled differently from the output of `get`. */
export const SEEN_FOREIGN_SPECIAL = 1024;
export const SEEN_POINT = 2048;
export const SEEN_COMMA = 4096;
export const SEEN_CLOCK = 8192;
export const SEEN_ZONE = 16384;
export const SEEN_NO_ZONE = 32768;
/** A fraction of a second finer than microseconds. */
export const SEEN_FINE = 65536;
/** A year outside the range of nanoseconds. */
export const SEEN_FAR = 131072;
/** A number such as `5.`, which may also be an ordinal. */
export const SEEN_TRAILING_POINT = 262144;

/** The types of numbers with a decimal point, and those with a decimal comma. */
export const POINTS = WHOLE_POINT | FLOAT_POINT;
export const COMMAS = WHOLE_COMMA | FLOAT_COMMA;
/** Dates and times in any order. */
export const TIMES = TIME_YMD | TIME_DMY | TIME_MDY;

export const BY_ORDER = { ymd: TIME_YMD, dmy: TIME_DMY, mdy: TIME_MDY };
const INT64_MAX = 2n ** 63n - 1n;
/** No number, date or boolean is longer than this. */
const LENGTH_MAX = 120;

/** Words that represent a missing value in a non-text column. */
const MISSING_WORDS = new Set(["NA", "N/A", "n/a", "#N/A", "NULL", "null", "None", "\\N", "<NA>"]);

export function isMissingWord(text: string): boolean {
  return text.length <= 4 && MISSING_WORDS.has(text);
}

/** @param text without leading and trailing blanks */
export function typesOf(text: string): number {
  if (text.length > LENGTH_MAX) return SEEN_VALUE;
  if (isMissingWord(text)) return ANY;
  return SEEN_VALUE | (/^(?:true|false)$/i.test(text) ? BOOL : numberTypes(text) || timeTypes(text));
}

function numberTypes(text: string): number {
  const special = /^[+-]?(?:nan|inf|infinity)$/i.test(text);
  if (special)
    return FLOAT_POINT | FLOAT_COMMA | (/^(?:NaN|-?Infinity)$/.test(text) ? 0 : SEEN_FOREIGN_SPECIAL);
  const point = numberParts(text, ".");
  const comma = numberParts(text, ",");
  if (point === undefined && comma === undefined) return 0;
  const types =
    (point && isWritten(text, point) ? typesOfNumber(point, WHOLE_POINT, FLOAT_POINT) : 0) |
    (comma && isWritten(text, comma) ? typesOfNumber(comma, WHOLE_COMMA, FLOAT_COMMA) : 0);
  if (types === 0) return /^-?(?:0|[1-9]\d{0,14})\.$/.test(text) ? FLOAT_POINT | SEEN_TRAILING_POINT : 0;
  return types | SEEN_NUMBER | (text.includes(".") ? SEEN_POINT : 0) | (text.includes(",") ? SEEN_COMMA : 0);
}

/**
 * Whether the text has the form in which programs and people write numbers. A plus sign indicates a phone
 * number, leading zeros a code, and an e in the middle an id.
 */
function isWritten(text: string, { sign, whole, fraction }: NumberParts): boolean {
  if (sign === "+" || /^0\d/.test(whole)) return false;
  if (/e/i.test(text)) return whole.length === 1;
  return fraction !== "" || /\d$/.test(text);
}

function typesOfNumber(parts: NumberParts, whole: number, float: number): number {
  const types = keepsDigits(parts, toDouble(parts)) ? float : 0;
  // A column that contains 5.0 is a column of floats.
  if (parts.fraction !== "" || parts.exponent !== 0) return types;
  const value = wholeOf(parts)!;
  const isInt64 = value <= INT64_MAX && value >= -INT64_MAX - 1n && !(value === 0n && parts.sign === "-");
  return types | (isInt64 ? whole : 0);
}

function timeTypes(text: string): number {
  const [date, clock, zone] = splitMoment(text);
  let types = 0;
  for (const order of ordersOf(date)) if (momentOf(text, order) !== undefined) types |= BY_ORDER[order];
  if (types === 0) return 0;
  // A date that begins with its year, or that names its month, reads the same in every order.
  if (types === TIME_YMD) types = TIMES;
  const fraction = clock === undefined ? undefined : /[.,](\d+)/.exec(clock)?.[1];
  return (
    types |
    (clock === undefined ? 0 : SEEN_CLOCK) |
    (zone === undefined ? SEEN_NO_ZONE : SEEN_ZONE) |
    (fraction !== undefined && /[1-9]/.test(fraction.slice(6)) ? SEEN_FINE : 0) |
    (isNear(date) ? 0 : SEEN_FAR)
  );
}

function isNear(date: string): boolean {
  const year = Number(/\d{4,}/.exec(date)?.[0]);
  return !date.startsWith("-") && year > 1677 && year < 2262;
}
