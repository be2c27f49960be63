/**
 * Single values with the types that the engine gives them, and the conversions whose result is certain to be
 * the engine's. Undefined always means that only the engine can decide (SQ-8).
 */
import { DataType, DateUnit, type Decimal, type Int, Precision, TimeUnit } from "@khonsu/core/apache-arrow";

export type Scalar =
  | { readonly kind: "integer"; readonly value: bigint }
  /** `value` has no point. `digits` is the number of digits that its type has before the point. */
  | { readonly kind: "decimal"; readonly value: bigint; readonly scale: number; readonly digits: number }
  | { readonly kind: "float"; readonly value: number }
  | { readonly kind: "boolean"; readonly value: boolean }
  /** Bytes are one character each. */
  | { readonly kind: "text" | "bytes"; readonly value: string }
  /** `value` is in nanoseconds since 1970. */
  | { readonly kind: "time"; readonly value: bigint; readonly type: TimeType };

export type TimeType = "date" | "zoned" | TimeUnit;

const NANOS = {
  date: 86_400_000_000_000n,
  zoned: 1000n,
  [TimeUnit.SECOND]: 1_000_000_000n,
  [TimeUnit.MILLISECOND]: 1_000_000n,
  [TimeUnit.MICROSECOND]: 1000n,
  [TimeUnit.NANOSECOND]: 1n,
};

/** The largest precision of the engine's decimal numbers. */
export const DECIMAL_DIGITS_MAX = 38;
/** Those of the widest integer type. */
const INTEGER_DIGITS = 20;
/** The engine converts a decimal number with at most this many digits to the nearest double. */
const DOUBLE_DIGITS = 15;
/** The years 1 to 9999, which are far from the values that represent infinity. */
const [TIME_MIN, TIME_MAX] = [-62_135_596_800n * 10n ** 9n, 253_402_300_800n * 10n ** 9n];

/** The type of the values, also of a dictionary. */
export function valueTypeOf(type: DataType): DataType {
  return DataType.isDictionary(type) ? type.dictionary : type;
}

export function isText(type: DataType): boolean {
  return DataType.isUtf8(type) || DataType.isLargeUtf8(type) || DataType.isUtf8View(type);
}

export function isBytes(type: DataType): boolean {
  if (DataType.isBinary(type) || DataType.isLargeBinary(type)) return true;
  return DataType.isBinaryView(type) || DataType.isFixedSizeBinary(type);
}

/** The engine's type and the nanoseconds of a stored unit; undefined if the engine rounds the values. */
export function timeOf(type: DataType): { readonly type: TimeType; readonly nanos: bigint } | undefined {
  if (DataType.isDate(type))
    return type.unit === DateUnit.DAY ? { type: "date", nanos: NANOS.date } : undefined;
  if (!DataType.isTimestamp(type) || (type.timezone && type.unit === TimeUnit.NANOSECOND)) return undefined;
  return { type: type.timezone ? "zoned" : type.unit, nanos: NANOS[type.unit] };
}

export function timeScalar(value: bigint, type: TimeType): Scalar | undefined {
  return value >= TIME_MIN && value < TIME_MAX ? { kind: "time", value, type } : undefined;
}

/** A number without an exponent, as a statement spells it. */
export function parseNumber(text: string): Scalar | undefined {
  const [, whole, fraction] = /^(-?\d{1,20})(?:\.(\d{1,18}))?$/.exec(text) ?? [];
  if (whole === undefined) return undefined;
  if (fraction === undefined) return { kind: "integer", value: BigInt(whole) };
  return { kind: "decimal", value: BigInt(whole + fraction), scale: fraction.length, digits: whole.length };
}

const TIME =
  /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(?:Z|([+-])(0\d|1[0-5])(?::([0-5]\d))?)?)?$/;

/**
 * A date or a timestamp in the form of ISO 8601, if the type holds it without rounding. As in PostgreSQL, a
 * type without a time zone ignores the offset.
 */
export function parseTime(text: string, type: TimeType): Scalar | undefined {
  const [, day, clock = "00:00:00", fraction = "", sign = "", hours = "0", minutes = "0"] =
    TIME.exec(text) ?? [];
  if (day === undefined) return undefined;
  const iso = `${day}T${clock}.000Z`;
  const date = new Date(iso);
  // JavaScript takes 30 February for a day in March.
  if (Number.isNaN(date.getTime()) || date.toISOString() !== iso) return undefined;
  const offset = type === "zoned" ? (Number(sign + hours) * 60 + Number(sign + minutes)) * 60_000 : 0;
  const value = BigInt(date.getTime() - offset) * 1_000_000n + BigInt(fraction.padEnd(9, "0"));
  return value % NANOS[type] === 0n ? timeScalar(value, type) : undefined;
}

/**
 * The value in the type of a column. It is what an assignment stores, and a comparison of the column with the
 * result equals one with the given value.
 */
export function converted(scalar: Scalar, stored: DataType): Scalar | undefined {
  const type = valueTypeOf(stored);
  if (isText(type))
    return scalar.kind === "text" && !/[\0\p{Surrogate}]/u.test(scalar.value) ? scalar : undefined;
  if (isBytes(type)) return asBytes(scalar, type);
  if (DataType.isBool(type)) {
    if (scalar.kind !== "text") return scalar.kind === "boolean" ? scalar : undefined;
    return /^(true|false)$/.test(scalar.value)
      ? { kind: "boolean", value: scalar.value === "true" }
      : undefined;
  }
  if (timeOf(type) !== undefined) return asTime(scalar, type);
  const number = scalar.kind === "text" ? parseNumber(scalar.value) : scalar;
  if (number === undefined) return undefined;
  if (DataType.isInt(type))
    return number.kind === "integer" && fitsInt(number.value, type) ? number : undefined;
  if (DataType.isDecimal(type)) return asDecimal(number, type);
  // As text, -0 keeps its sign.
  if (scalar.kind === "text" && number.value === 0n && scalar.value.startsWith("-")) return undefined;
  return DataType.isFloat(type) ? asFloat(number, type.precision) : undefined;
}

function fitsInt(value: bigint, { bitWidth, isSigned }: Int): boolean {
  return (isSigned ? BigInt.asIntN(bitWidth, value) : BigInt.asUintN(bitWidth, value)) === value;
}

function asBytes(scalar: Scalar, type: DataType): Scalar | undefined {
  // In text for a BLOB, a backslash begins an escape.
  const isPlain = scalar.kind === "text" && /^[ -[\]-~]*$/.test(scalar.value);
  if (!isPlain && scalar.kind !== "bytes") return undefined;
  const value = scalar.value as string;
  return DataType.isFixedSizeBinary(type) && type.byteWidth !== value.length
    ? undefined
    : { kind: "bytes", value };
}

function asTime(scalar: Scalar, column: DataType): Scalar | undefined {
  const { type, nanos } = timeOf(column)!;
  const time = scalar.kind === "text" ? parseTime(scalar.value, type) : scalar;
  if (time?.kind !== "time" || time.value % nanos !== 0n) return undefined;
  // Other pairs of types make the engine round the column, or have no cast.
  const isComparable =
    time.type === type ||
    time.type === "date" ||
    time.type === TimeUnit.MICROSECOND ||
    (time.type === "zoned" && type === TimeUnit.MICROSECOND);
  const fits = type !== TimeUnit.NANOSECOND || (time.value > -(2n ** 62n) && time.value < 2n ** 62n);
  return isComparable && fits ? { ...time, type } : undefined;
}

function asDecimal(number: Scalar, { precision, scale }: Decimal): Scalar | undefined {
  const from = number.kind === "integer" ? { ...number, scale: 0, digits: INTEGER_DIGITS } : number;
  if (!("scale" in from) || from.scale > scale || scale > precision) return undefined;
  // The engine needs one type that holds both.
  if (Math.max(from.digits + scale, precision) > DECIMAL_DIGITS_MAX) return undefined;
  const value = from.value * 10n ** BigInt(scale - from.scale);
  return magnitude(value) < 10n ** BigInt(precision)
    ? { kind: "decimal", value, scale, digits: precision - scale }
    : undefined;
}

function asFloat(number: Scalar, precision: Precision): Scalar | undefined {
  let value: number | undefined;
  if (number.kind === "float") value = number.value;
  else if (number.kind === "integer" && Number.isSafeInteger(Number(number.value)))
    value = Number(number.value);
  else if (number.kind === "decimal" && precision === Precision.DOUBLE) {
    const isShort = magnitude(number.value) < 10n ** BigInt(DOUBLE_DIGITS) && number.scale <= DOUBLE_DIGITS;
    if (isShort) value = Number(`${number.value}e-${number.scale}`);
  }
  if (value === undefined || !Number.isFinite(value) || precision === Precision.HALF) return undefined;
  return precision === Precision.DOUBLE || Math.fround(value) === value
    ? { kind: "float", value }
    : undefined;
}

function magnitude(value: bigint): bigint {
  return value < 0n ? -value : value;
}

/** Compares two values in the type of one column. Text is ordered by its UTF-8 bytes. */
export function compareScalars(a: Scalar, b: Scalar): number {
  if (a.value === b.value) return 0;
  if (a.kind === "text") return Buffer.compare(Buffer.from(a.value), Buffer.from(b.value as string));
  return a.value < b.value ? -1 : 1;
}
