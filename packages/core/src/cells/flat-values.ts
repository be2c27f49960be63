/**
 * Converts between cells and JavaScript values, for the types without children. The values are those of
 * apache-arrow's vectors: a bigint for 64 bits, milliseconds since 1970 for a date or timestamp, and a typed
 * array for bytes, a decimal or an interval.
 */
import { Data, DataType, DateUnit, IntervalUnit, Precision, TimeUnit } from "apache-arrow";
import { float64ToUint16, uint16ToFloat64 } from "apache-arrow/util/math";
import { asBytes } from "../arrow/build-data.ts";
import { integerKey } from "../arrow/key-value.ts";
import { isUint8Array } from "../value-kinds.ts";
import { byteString, bytesOfCell, type Cell, cellOfText, textOfCell } from "./cell.ts";

/** The conversions of one type, for values and cells other than null. */
export interface Conversion {
  /** The values that the type holds, for error messages. */
  readonly holds: string;
  /** Undefined if the type cannot hold the value, or if it is null. */
  readonly toCell: (value: unknown) => Cell | undefined;
  /** The result shares nothing with the cell. */
  readonly toValue: (cell: Cell) => unknown;
  /** Whether a value that `toValue` has returned gives the same cell again. Default: it always does. */
  readonly isExact?: (value: unknown) => boolean;
}

const DAY_MS = 86_400_000;
const HALF_FLOAT_MAX = 65_504;
const INT64_END = 2 ** 63;

export function flatConversion(type: DataType): Conversion {
  if (DataType.isUtf8(type) || DataType.isLargeUtf8(type) || DataType.isUtf8View(type)) return TEXT;
  if (DataType.isBinary(type) || DataType.isLargeBinary(type) || DataType.isBinaryView(type)) return BYTES;
  if (DataType.isBool(type)) return BOOLEAN;
  if (DataType.isInt(type)) return integers(type.bitWidth, type.isSigned);
  if (DataType.isTime(type)) return integers(type.bitWidth, true);
  if (DataType.isDuration(type)) return integers(64, true);
  if (DataType.isFloat(type)) return floats(type.precision);
  if (DataType.isDate(type))
    return type.unit === DateUnit.DAY ? moments("days", DAY_MS, 2 ** 31) : timestamps(TimeUnit.MILLISECOND);
  if (DataType.isTimestamp(type)) return timestamps(type.unit);
  if (DataType.isInterval(type) && type.unit === IntervalUnit.YEAR_MONTH) return YEARS_AND_MONTHS;
  if (DataType.isNull(type)) return { holds: "only null", toCell: () => undefined, toValue: () => null };
  return arrays(type.ArrayType, new Data(type, 0, 0, 0).stride);
}

/** Whether the values and the cells are the elements of the type's array. */
export function isNumber(type: DataType): boolean {
  return DataType.isInt(type)
    ? type.bitWidth < 64
    : DataType.isFloat(type) && type.precision !== Precision.HALF;
}

export const TEXT: Conversion = {
  holds: "well-formed strings",
  toCell: (value) => (typeof value === "string" ? cellOfText(value) : undefined),
  toValue: (cell) => textOfCell(cell as string),
  // U+FFFD may stand for bytes that are not UTF-8.
  isExact: (value) => !(value as string).includes("\ufffd"),
};

const BYTES: Conversion = {
  holds: "Uint8Arrays",
  toCell: (value) => (isUint8Array(value) ? byteString(value, 0, value.length) : undefined),
  toValue: (cell) => bytesOfCell(cell as string),
};

const BOOLEAN: Conversion = {
  holds: "booleans",
  toCell: (value) => (typeof value === "boolean" ? Number(value) : undefined),
  toValue: (cell) => cell === 1,
};

export const INT32: Conversion = {
  holds: "whole numbers of 32 bits",
  toCell: (value) => (typeof value === "number" && (value | 0) === value ? value | 0 : undefined),
  toValue: (cell) => cell,
};

function integers(bitWidth: number, isSigned: boolean): Conversion {
  if (bitWidth === 32 && isSigned) return INT32;
  const holds = `whole numbers of ${bitWidth} bits${isSigned ? "" : ", not negative"}`;
  if (bitWidth === 64) return bigints(`${holds} as bigints, such as 1n`, isSigned);
  const low = isSigned ? -(2 ** (bitWidth - 1)) : 0;
  const end = low + 2 ** bitWidth;
  return {
    holds,
    // Adding 0 turns a negative zero, which no integer has, into 0.
    toCell: (value) =>
      typeof value === "number" && Number.isInteger(value) && value >= low && value < end
        ? value + 0
        : undefined,
    toValue: (cell) => cell,
  };
}

function bigints(holds: string, isSigned: boolean): Conversion {
  const clamp = isSigned ? BigInt.asIntN : BigInt.asUintN;
  return {
    holds,
    toCell: (value) => {
      if (typeof value !== "bigint") return undefined;
      const number = Number(value);
      if (Number.isSafeInteger(number) && (isSigned || number >= 0)) return number;
      return clamp(64, value) === value ? value : undefined;
    },
    toValue: (cell) => BigInt(cell as number),
  };
}

function floats(precision: Precision): Conversion {
  if (precision === Precision.HALF) return HALF_FLOATS;
  const isSingle = precision === Precision.SINGLE;
  return {
    holds: "numbers",
    toCell: (value) => (typeof value !== "number" ? undefined : isSingle ? Math.fround(value) : value),
    toValue: (cell) => (typeof cell === "number" ? cell : Number.NaN),
    // JavaScript does not keep the payload of a NaN.
    isExact: (value) => !Number.isNaN(value),
  };
}

const HALF_FLOATS: Conversion = {
  holds: `numbers up to ±${HALF_FLOAT_MAX}`,
  // apache-arrow would turn a finite number beyond the range into another finite number.
  toCell: (value) =>
    typeof value === "number" && (!Number.isFinite(value) || Math.abs(value) <= HALF_FLOAT_MAX)
      ? float64ToUint16(value)
      : undefined,
  toValue: (cell) => uint16ToFloat64(cell as number),
  isExact: () => false,
};

function timestamps(unit: TimeUnit): Conversion {
  const name = `${TimeUnit[unit].toLowerCase()}s`;
  if (unit === TimeUnit.SECOND) return moments(name, 1000, INT64_END);
  return unit === TimeUnit.MILLISECOND ? moments(name, 1, INT64_END) : fineMoments(name, unit);
}

/**
 * Points in time that are counted in a unit of at least a millisecond.
 *
 * @param end the column holds counts from `-end` to below `end`
 */
function moments(unit: string, msPerUnit: number, end: number): Conversion {
  return {
    holds: `milliseconds since 1970 that are whole ${unit}`,
    toCell: (value) => (typeof value === "number" ? cellOfCount(value / msPerUnit, end) : undefined),
    toValue: (cell) => Number(cell) * msPerUnit,
    isExact: Number.isSafeInteger,
  };
}

/** Points in time that are counted in microseconds or nanoseconds. Their values may have a fraction. */
function fineMoments(name: string, unit: TimeUnit): Conversion {
  const perMs = unit === TimeUnit.MICROSECOND ? 1000 : 1_000_000;
  return {
    holds: `milliseconds since 1970 that are whole ${name}`,
    toCell: (value) => (typeof value === "number" ? cellOfCount(value * perMs, INT64_END) : undefined),
    toValue: (cell) => {
      if (typeof cell === "number") return (cell - (cell % perMs)) / perMs + (cell % perMs) / perMs;
      const [count, divisor] = [cell as bigint, BigInt(perMs)];
      return Number(count / divisor) + Number(count % divisor) / perMs;
    },
    // A number of milliseconds cannot hold every count of a finer unit.
    isExact: () => false,
  };
}

function cellOfCount(count: number, end: number): Cell | undefined {
  if (!Number.isInteger(count) || count < -end || count >= end) return undefined;
  return Number.isSafeInteger(count) ? count + 0 : (integerKey(BigInt(count)) as bigint);
}

/** The column stores the number of months, and a value is an array of years and months. */
const YEARS_AND_MONTHS: Conversion = {
  holds: "arrays of class Int32Array and length 2",
  toCell: (value) =>
    value instanceof Int32Array && value.length === 2 ? (value[0]! * 12 + (value[1]! % 12)) | 0 : undefined,
  toValue: (cell) => Int32Array.of((cell as number) / 12, (cell as number) % 12),
};

/** Values that are `length` elements of the column's own array. */
function arrays(Elements: Uint8ArrayConstructor, length: number): Conversion {
  return {
    holds: `arrays of class ${Elements.name} and length ${length}`,
    toCell: (value) =>
      value instanceof Elements && value.length === length
        ? byteString(asBytes(value), 0, value.byteLength)
        : undefined,
    toValue: (cell) => new Elements(bytesOfCell(cell as string).buffer as ArrayBuffer),
  };
}
