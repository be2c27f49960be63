/**
 * Writes and reads values through apache-arrow's vectors. This is slower than the other codecs, and serves
 * the types that are rare in small records: dates, decimals, intervals and half-precision floats.
 */
import { Data, DataType, DateUnit, IntervalUnit, TimeUnit, Vector } from "apache-arrow";
import type { ValueCodec } from "./value-codec.ts";

const HALF_FLOAT_MAX = 65_504;
const INT64_END = 2 ** 63;
/** The number of timestamp units per millisecond. */
const UNITS_IN_MS: Readonly<Record<TimeUnit, number>> = {
  [TimeUnit.SECOND]: 1 / 1000,
  [TimeUnit.MILLISECOND]: 1,
  [TimeUnit.MICROSECOND]: 1000,
  [TimeUnit.NANOSECOND]: 1_000_000,
};

/** Types that are rare in small records are written and read through apache-arrow's vectors. */
export function byVector(type: DataType): ValueCodec {
  const { stride } = new Data(type, 0, 0, 0);
  const columnOf = (values: readonly unknown[]): Data => {
    const array = new type.ArrayType(values.length * stride);
    const column = new Data(type, 0, values.length, 0, [undefined, array] as never);
    const vector = new Vector([column]);
    values.forEach((value, row) => {
      if (value !== undefined) vector.set(row, value as never);
    });
    return column;
  };
  // A number of milliseconds cannot hold every value of a finer unit.
  const isWholeMilliseconds =
    DataType.isDate(type) || (DataType.isTimestamp(type) && type.unit <= TimeUnit.MILLISECOND);
  const isDate64 = DataType.isDate(type) && type.unit === DateUnit.MILLISECOND;
  const unitsInMs = DataType.isTimestamp(type) ? UNITS_IN_MS[type.unit] : isDate64 ? 1 : undefined;
  const read = (column: Data, row: number): unknown => {
    // apache-arrow throws for a time this far away, such as SQL's infinity.
    const ms = unitsInMs === undefined ? 0 : Number(column.values[row]) / unitsInMs;
    return Math.abs(ms) > Number.MAX_SAFE_INTEGER ? ms : new Vector([column]).get(row);
  };
  return {
    ...vectorValues(type),
    keep: (value) => read(columnOf([value]), 0),
    fill: (values) => [undefined, columnOf(values).values],
    read,
    isExact: (value) => ArrayBuffer.isView(value) || (isWholeMilliseconds && Number.isSafeInteger(value)),
  };
}

function vectorValues(type: DataType): Pick<ValueCodec, "name" | "accepts"> {
  if (DataType.isFloat(type)) return { name: `numbers up to ±${HALF_FLOAT_MAX}`, accepts: isHalfFloat };
  if (DataType.isDate(type)) {
    return type.unit === DateUnit.DAY
      ? moments("days", 1 / 86_400_000, 2 ** 31)
      : moments("milliseconds", 1, INT64_END);
  }
  if (DataType.isTimestamp(type))
    return moments(`${TimeUnit[type.unit].toLowerCase()}s`, UNITS_IN_MS[type.unit], INT64_END);
  if (DataType.isFixedSizeBinary(type)) return arrays(Uint8Array, type.byteWidth);
  const isYearMonth = DataType.isInterval(type) && type.unit === IntervalUnit.YEAR_MONTH;
  const { stride } = new Data(type, 0, 0, 0);
  return arrays(type.ArrayType, isYearMonth ? 2 : stride);
}

/** apache-arrow turns a finite number beyond the range into another finite number. */
function isHalfFloat(value: unknown): boolean {
  return typeof value === "number" && (!Number.isFinite(value) || Math.abs(value) <= HALF_FLOAT_MAX);
}

/** Milliseconds since 1970 that are a whole number of the type's units. */
function moments(unit: string, unitsInMs: number, end: number): Pick<ValueCodec, "name" | "accepts"> {
  const accepts = (value: unknown) => {
    const units =
      typeof value === "number" ? (unitsInMs < 1 ? value / (1 / unitsInMs) : value * unitsInMs) : Number.NaN;
    return Number.isInteger(units) && units >= -end && units < end;
  };
  return { name: `milliseconds since 1970 that are whole ${unit}`, accepts };
}

function arrays(
  of: (new (length: number) => ArrayBufferView) & { readonly name: string },
  length: number,
): Pick<ValueCodec, "name" | "accepts"> {
  const accepts = (value: unknown) => value instanceof of && (value as { length?: number }).length === length;
  return { name: `arrays of class ${of.name} and length ${length}`, accepts };
}
