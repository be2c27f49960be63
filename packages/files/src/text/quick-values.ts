/**
 * Reads numbers, dates and times in their simplest form directly from the bytes, without making a string.
 * Each function returns NaN for all other forms. The slower and more general functions in `values/` then read
 * the cell.
 */
import { daysSince1970, isDay } from "../values/moment-text.ts";

const MINUS = 45;
export const POINT = 46;
export const COMMA = 44;
const ZERO = 48;
/** A double can hold every number with this many digits. */
const DIGITS_MAX = 15;
/** The maximum length of a double without an exponent: a sign, a zero, a point, six zeros and 17 digits. */
const PRINTED_MAX = 26;
const POWERS = Array.from({ length: DIGITS_MAX + 1 }, (_, i) => 10 ** i);

/** An integer of up to 15 digits, without leading zeros. */
export function quickWhole(bytes: Uint8Array, from: number, to: number): number {
  const isNegative = bytes[from] === MINUS;
  let i = isNegative ? from + 1 : from;
  const digits = to - i;
  if (digits < 1 || digits > DIGITS_MAX || (bytes[i] === ZERO && (digits > 1 || isNegative)))
    return Number.NaN;
  let value = 0;
  for (; i < to; i++) {
    const digit = bytes[i]! - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return isNegative ? -value : value;
}

/**
 * A number of up to 15 digits, with or without a decimal mark. Its digits and the power of ten are exact, so
 * their quotient is the nearest double.
 */
export function quickNumber(bytes: Uint8Array, from: number, to: number, mark = POINT): number {
  const isNegative = bytes[from] === MINUS;
  let i = isNegative ? from + 1 : from;
  // The point may take one more byte.
  if (to - i < 1 || to - i > DIGITS_MAX) return Number.NaN;
  if (bytes[i] === ZERO && i + 1 < to && bytes[i + 1] !== mark) return Number.NaN;
  if (bytes[i] === mark || bytes[to - 1] === mark) return Number.NaN;
  let value = 0;
  let point = to;
  for (; i < to; i++) {
    const digit = bytes[i]! - ZERO;
    if (digit >= 0 && digit <= 9) value = value * 10 + digit;
    else if (bytes[i] === mark && point === to) point = i + 1;
    else return Number.NaN;
  }
  const size = value / POWERS[to - point]!;
  return isNegative ? -size : size;
}

/**
 * A longer number with a decimal mark, such as 0.8444218515250481.
 *
 * @param isChecked whether it is known that a double keeps all digits. If not, the number must be the one
 *   that JavaScript prints for its double, as most programs print floats.
 */
export function longNumber(
  bytes: Buffer,
  from: number,
  to: number,
  isChecked: boolean,
  mark = POINT,
): number {
  if (to - from <= DIGITS_MAX || to - from > PRINTED_MAX) return Number.NaN;
  const first = bytes[from] === MINUS ? from + 1 : from;
  let point = 0;
  for (let i = first; i < to; i++) {
    const digit = bytes[i]! - ZERO;
    if (digit >= 0 && digit <= 9) continue;
    if (bytes[i] !== mark || point !== 0) return Number.NaN;
    point = i;
  }
  const isPadded = bytes[first] === ZERO && point !== first + 1;
  if (point <= first || point === to - 1 || isPadded) return Number.NaN;
  const written = bytes.toString("latin1", from, to);
  const text = mark === POINT ? written : written.replace(",", ".");
  const value = Number(text);
  // Where the doubles around the value are closer together than numbers with as many places, none is lost.
  const isDense = Math.abs(value) * 2 ** -52 * 10 ** (to - point - 1) < 1;
  return isChecked || isDense || String(value) === text ? value : Number.NaN;
}

function two(bytes: Uint8Array, at: number): number {
  const tens = bytes[at]! - ZERO;
  const ones = bytes[at + 1]! - ZERO;
  return tens >= 0 && tens <= 9 && ones >= 0 && ones <= 9 ? tens * 10 + ones : Number.NaN;
}

/** Days since 1970 for ten bytes such as 2024-03-31. */
export function quickDays(bytes: Uint8Array, from: number): number {
  const year = two(bytes, from) * 100 + two(bytes, from + 2);
  const month = two(bytes, from + 5);
  const day = two(bytes, from + 8);
  if (bytes[from + 4] !== MINUS || bytes[from + 7] !== MINUS || !isDay(year, month, day)) return Number.NaN;
  // `isDay` compares and therefore accepts a NaN from an invalid digit. The result is then NaN as well.
  return daysSince1970(year, month, day);
}

/** Seconds since 1970 for nineteen bytes such as 2024-03-31T09:30:00 or 2024-03-31 09:30:00. */
export function quickSeconds(bytes: Uint8Array, from: number): number {
  const between = bytes[from + 10];
  if ((between !== 84 && between !== 32) || bytes[from + 13] !== 58 || bytes[from + 16] !== 58)
    return Number.NaN;
  const hours = two(bytes, from + 11);
  const minutes = two(bytes, from + 14);
  const seconds = two(bytes, from + 17);
  if (!(hours < 24 && minutes < 60 && seconds < 60)) return Number.NaN;
  return quickDays(bytes, from) * 86_400 + hours * 3600 + minutes * 60 + seconds;
}

/** The one to six digits after a point, as millionths. */
export function quickMillionths(bytes: Uint8Array, from: number, to: number): number {
  const digits = to - from - 1;
  if (bytes[from] !== POINT || digits < 1 || digits > 6) return Number.NaN;
  let value = 0;
  for (let i = from + 1; i < to; i++) {
    const digit = bytes[i]! - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return value * POWERS[6 - digits]!;
}
