/** Writes values of fixed width into a buffer: numbers, booleans, decimals, dates, times and durations. */

import {
  type DataType,
  type Date_,
  DateUnit,
  type Decimal,
  type Duration,
  type FixedSizeBinary,
  type Float,
  type Int,
  type Interval,
  IntervalUnit,
  Precision,
  type Time,
  type Timestamp,
  TimeUnit,
  Type,
  DataType as Types,
  vectorFromArray,
} from "@khonsu/core/apache-arrow";
import { canonicalUuid, setDecimal, typeText } from "@khonsu/core/internal";
import type { CellFormat } from "./cell-format.ts";
import { parseDate, parseDuration, parseTime, parseTimestamp } from "./civil-time.ts";
import { withCentury } from "./moment-text.ts";
import {
  doubleOf,
  keepsDigits,
  type NumberParts,
  numberParts,
  scaled,
  toDouble,
  wholeOf,
} from "./number-text.ts";
import type { Plain } from "./plain.ts";

/** Why a value does not match a type. The message continues a sentence that begins with the value. */
export class ValueError extends Error {}

export interface FixedValues {
  readonly buffer: ArrayBufferView;
  /** @throws ValueError, RangeError */
  set(i: number, value: Plain): void;
  /** The buffer with the first `length` values. */
  finish(length: number): ArrayBufferView;
}

/** The forms in which databases write booleans. */
const TRUTH: Readonly<Record<string, boolean>> = {
  true: true,
  t: true,
  yes: true,
  y: true,
  1: true,
  false: false,
  f: false,
  no: false,
  n: false,
  0: false,
};

export function fixedValues(type: DataType, length: number, format: CellFormat = {}): FixedValues {
  const { buffer, set } = valuesOf(type, length, format);
  const finish = (filled: number) => {
    if (Types.isFloat(type) && type.precision === Precision.HALF)
      return vectorFromArray([...(buffer as Float32Array).subarray(0, filled)], type).data[0]!.values;
    const width = type.typeId === Type.Bool ? 1 / 8 : buffer.byteLength / Math.max(1, length);
    const items = Math.ceil(filled * width) / (buffer as Uint8Array).BYTES_PER_ELEMENT;
    return (buffer as Uint8Array).subarray(0, items);
  };
  return { buffer, set, finish };
}

type Values = Omit<FixedValues, "finish">;

function valuesOf(type: DataType, length: number, format: CellFormat): Values {
  switch (type.typeId) {
    case Type.Bool:
      return bits(length);
    case Type.Int:
      return integers(type as Int, length, format);
    case Type.Float:
      return floats(type as Float, length, format);
    case Type.Decimal:
      return decimals(type as Decimal, length, format);
    case Type.Date:
      return dates(type as Date_, length, format);
    case Type.Time: {
      const { unit, bitWidth } = type as Time;
      return counts(bitWidth, length, (value) => parseTime(value, unit));
    }
    case Type.Timestamp: {
      const { unit, timezone } = type as Timestamp;
      return counts(64, length, (value) =>
        parseTimestamp(dated(value, format), unit, Boolean(timezone), format.dates),
      );
    }
    case Type.Duration:
      return counts(64, length, (value) => parseDuration(value, (type as Duration).unit));
    case Type.Interval:
      return intervals(type as Interval, length);
    case Type.FixedSizeBinary:
      return fixedBytes(type as FixedSizeBinary, length);
    default:
      throw new ValueError(`cannot be given as text: the type is ${typeText(type)}`);
  }
}

function bits(length: number): Values {
  const buffer = new Uint8Array(Math.ceil(length / 8));
  const set = (i: number, value: Plain) => {
    const text = String(value).toLowerCase();
    if (!Object.hasOwn(TRUTH, text)) throw new ValueError("is neither true nor false");
    if (TRUTH[text]) buffer[i >> 3]! |= 1 << (i & 7);
  };
  return { buffer, set };
}

/** The parts of a number, given as a number or as text. */
function partsOf(value: Plain, { decimal, isPointOpen = false }: CellFormat): NumberParts | undefined {
  if (typeof value === "string")
    return decimal === undefined ? openParts(value, isPointOpen) : numberParts(value, decimal);
  if (typeof value !== "number" && typeof value !== "bigint") return undefined;
  return numberParts(Object.is(value, -0) ? "-0" : String(value));
}

/**
 * @throws ValueError for text such as 1,234, which may mean more than a thousand or a little more than one
 */
function openParts(text: string, isPointOpen: boolean): NumberParts | undefined {
  const point = numberParts(text, ".");
  const hasComma = text.includes(",");
  const comma = hasComma || (isPointOpen && text.includes(".")) ? numberParts(text, ",") : undefined;
  if (point !== undefined && comma !== undefined)
    throw new ValueError(
      `may use the ${hasComma ? "comma" : "point"} as a thousands separator or a decimal mark: specify which with --decimal`,
    );
  return point ?? comma;
}

function integers({ bitWidth, isSigned }: Int, length: number, format: CellFormat): Values {
  const min = isSigned ? -(2n ** BigInt(bitWidth - 1)) : 0n;
  const max = 2n ** BigInt(isSigned ? bitWidth - 1 : bitWidth) - 1n;
  const check = (value: Plain) => {
    const whole = wholeNumber(value, format);
    if (whole < min || whole > max) throw new ValueError(`is not from ${min} to ${max}`);
    return whole;
  };
  if (bitWidth === 64) {
    const buffer = isSigned ? new BigInt64Array(length) : new BigUint64Array(length);
    const set = (i: number, value: Plain) => {
      buffer[i] = check(value);
    };
    return { buffer, set };
  }
  const signed = { 8: Int8Array, 16: Int16Array, 32: Int32Array };
  const unsigned = { 8: Uint8Array, 16: Uint16Array, 32: Uint32Array };
  const buffer = new (isSigned ? signed : unsigned)[bitWidth](length);
  const set = (i: number, value: Plain) => {
    buffer[i] = Number(check(value));
  };
  return { buffer, set };
}

/** @throws ValueError */
function wholeNumber(value: Plain, format: CellFormat): bigint {
  if (typeof value === "bigint") return value;
  const parts = partsOf(value, format);
  const whole = parts && wholeOf(parts);
  if (parts === undefined || whole === undefined) throw new ValueError("is not an integer");
  checkPadding(parts, format);
  return whole;
}

/**
 * Rejects codes such as 00123 and +4161, because as numbers they would be printed differently.
 * @throws ValueError
 */
function checkPadding({ sign, whole }: NumberParts, { isNamed }: CellFormat): void {
  if (!isNamed && (sign === "+" || /^0\d/.test(whole)))
    throw new ValueError("would lose its leading characters as a number");
}

/** Values of 16-bit floats are collected as 32-bit ones. The code that builds the column converts them. */
function floats({ precision }: Float, length: number, format: CellFormat): Values {
  const buffer = precision === Precision.DOUBLE ? new Float64Array(length) : new Float32Array(length);
  const round = precision === Precision.DOUBLE ? (value: number) => value : Math.fround;
  const set = (i: number, value: Plain) => {
    buffer[i] = floatOf(value, format, round);
  };
  return { buffer, set };
}

/** @throws ValueError */
function floatOf(value: Plain, format: CellFormat, round: (value: number) => number): number {
  const parts = partsOf(value, format);
  if (parts === undefined) {
    const special =
      typeof value === "number" ? value : typeof value === "string" ? doubleOf(value) : undefined;
    if (special === undefined) throw new ValueError("is not a number");
    return special;
  }
  checkPadding(parts, format);
  const float = round(toDouble(parts));
  if (!Number.isFinite(float)) throw new ValueError("is too large for a float");
  if (!format.isNamed && !keepsDigits(parts, float))
    throw new ValueError("has more digits than the column's float type can hold");
  return float;
}

function decimals({ precision, scale, bitWidth }: Decimal, length: number, format: CellFormat): Values {
  const words = bitWidth / 32;
  const buffer = new Uint32Array(length * words);
  const set = (i: number, value: Plain) =>
    setDecimal(buffer, words, i, unscaled(value, precision, scale, format));
  return { buffer, set };
}

function unscaled(value: Plain, precision: number, scale: number, format: CellFormat): bigint {
  const parts = partsOf(value, format);
  if (parts === undefined) throw new ValueError("is not a decimal number");
  checkPadding(parts, format);
  const digits = scaled(parts.whole, parts.fraction, parts.exponent, scale);
  if (digits === undefined) throw new ValueError(`has more than ${scale} digits after the decimal point`);
  if (digits.length > precision) throw new ValueError(`has more than ${precision} digits`);
  return BigInt(parts.sign === "-" ? `-${digits}` : digits);
}

function dates({ unit }: Date_, length: number, format: CellFormat): Values {
  if (unit === DateUnit.DAY)
    return counts(32, length, (text) => parseDate(dated(text, format), format.dates));
  return counts(64, length, (text) =>
    parseTimestamp(dated(text, format), TimeUnit.MILLISECOND, false, format.dates),
  );
}

function dated(text: string, { dates, hasShortYears }: CellFormat): string {
  return hasShortYears && dates !== undefined ? withCentury(text, dates) : text;
}

function counts(bitWidth: 32 | 64, length: number, parse: (text: string) => bigint): Values {
  const buffer = bitWidth === 32 ? new Int32Array(length) : new BigInt64Array(length);
  const set = (i: number, value: Plain) => {
    if (value === null || typeof value === "object" || typeof value === "boolean")
      throw new ValueError("is not a time");
    const count = parse(String(value));
    if (BigInt.asIntN(bitWidth, count) !== count) throw new ValueError("is out of range");
    buffer[i] = buffer instanceof Int32Array ? Number(count) : count;
  };
  return { buffer, set };
}

const INTERVAL = /^P(?:(-?\d{1,10})M)?(?:(-?\d{1,10})D)?(?:T(-?)([\d.]+)S)?$/;

function intervals({ unit }: Interval, length: number): Values {
  const width = unit === IntervalUnit.YEAR_MONTH ? 1 : unit === IntervalUnit.DAY_TIME ? 2 : 4;
  const buffer = new Int32Array(length * width);
  const set = (i: number, value: Plain) => {
    const [found, months = "0", days = "0", sign = "", seconds = "0"] = INTERVAL.exec(String(value)) ?? [];
    if (found === undefined) throw new ValueError("is not an interval such as P14M3DT1.5S");
    const time = parseDuration(
      `${sign}PT${seconds}S`,
      width === 2 ? TimeUnit.MILLISECOND : TimeUnit.NANOSECOND,
    );
    const halves = width === 4 ? [BigInt.asIntN(32, time), time >> 32n] : [time];
    const words = [months, days, ...halves].map(Number);
    const kept = words.splice(width === 2 ? 1 : 0, width);
    if (words.some((word) => word !== 0) || kept.some((word) => word !== (word | 0)))
      throw new ValueError("does not fit the parts of the column's intervals");
    buffer.set(kept, i * width);
  };
  return { buffer, set };
}

function fixedBytes({ byteWidth }: FixedSizeBinary, length: number): Values {
  const buffer = new Uint8Array(length * byteWidth);
  const set = (i: number, value: Plain) => {
    // The text of a UUID is too long to be 16 bytes in base64.
    const uuid = byteWidth === 16 && typeof value === "string" ? canonicalUuid(value) : undefined;
    const bytes = uuid === undefined ? bytesOf(value) : Buffer.from(uuid.replaceAll("-", ""), "hex");
    if (bytes.length !== byteWidth) throw new ValueError(`has ${bytes.length} bytes instead of ${byteWidth}`);
    buffer.set(bytes, i * byteWidth);
  };
  return { buffer, set };
}

/** @throws ValueError */
export function bytesOf(value: Plain): Buffer {
  const bytes = typeof value === "string" ? Buffer.from(value, "base64") : undefined;
  if (bytes === undefined || bytes.toString("base64") !== value)
    throw new ValueError("is not bytes in base64");
  return bytes;
}
