/**
 * Converts Parquet's two 12-byte types, which parquet-wasm decodes with loss and therefore receives as plain
 * bytes. INT96 has the nanoseconds of a day and a Julian day. INTERVAL has months, days and milliseconds.
 */
import {
  Data,
  type DataType,
  FixedSizeBinary,
  Interval,
  IntervalUnit,
  Timestamp,
  TimeUnit,
  DataType as Types,
} from "@khonsu/core/apache-arrow";
import { typeText } from "../values/type-text.ts";
import { ELEMENT, FIXED_BYTES, INT96, INTERVAL } from "./footer.ts";
import { type ThriftStruct, thrift } from "./thrift.ts";

const WIDTH = 12;
const JULIAN_1970 = 2_440_588;
const NANOSECONDS_A_DAY = 86_400_000_000_000n;
const NANOSECONDS_A_MILLISECOND = 1_000_000n;

export function isInt96(element: ThriftStruct): boolean {
  return element.number(ELEMENT.type) === INT96;
}

export function isInterval(element: ThriftStruct): boolean {
  return element.number(ELEMENT.convertedType) === INTERVAL && element.number(ELEMENT.length) === WIDTH;
}

/** The schema element of plain bytes in place of these two types. Their pages are encoded in the same way. */
export function asBytes(element: ThriftStruct): ThriftStruct {
  if (!isInt96(element) && !isInterval(element)) return element;
  return element.with({
    [ELEMENT.type]: thrift.i32(FIXED_BYTES),
    [ELEMENT.length]: thrift.i32(WIDTH),
    [ELEMENT.convertedType]: undefined,
  });
}

/** Whether an INT96 time is outside the years 1677 to 2262, which 64 bits of nanoseconds cover. */
export function exceedsNanoseconds(data: Data): boolean {
  const view = viewOf(data);
  for (let row = 0; row < data.length; row++) {
    if (Math.abs(view.getInt32(WIDTH * row + 8, true) - JULIAN_1970) < 106_000 || !data.getValid(row))
      continue;
    const count = nanosecondsAt(view, row);
    if (BigInt.asIntN(64, count) !== count) return true;
  }
  return false;
}

/** @throws RangeError for a time that the type cannot hold */
export function fromInt96(data: Data, noted: DataType | undefined, isFar: boolean): Data {
  const type = Types.isTimestamp(noted)
    ? noted
    : new Timestamp(isFar ? TimeUnit.MICROSECOND : TimeUnit.NANOSECOND);
  const perTick = 1000n ** BigInt(TimeUnit.NANOSECOND - type.unit);
  const view = viewOf(data);
  const values = new BigInt64Array(data.length);
  for (let row = 0; row < data.length; row++) {
    if (!data.getValid(row)) continue;
    const count = nanosecondsAt(view, row);
    values[row] = count / perTick;
    if (values[row]! * perTick !== count)
      throw new RangeError(`its INT96 times need more range or precision than ${typeText(type)} has`);
  }
  return withValues(data, type, values);
}

/** @param noted an interval with fewer parts is kept, since its writer has left the others zero */
export function fromInterval(data: Data, noted: DataType | undefined): Data {
  const type = Types.isInterval(noted) ? noted : new Interval(IntervalUnit.MONTH_DAY_NANO);
  const view = viewOf(data);
  const words: number[] = [];
  for (let at = 0; at < WIDTH * data.length; at += WIDTH) {
    const [months, days, ms] = [
      view.getInt32(at, true),
      view.getInt32(at + 4, true),
      view.getInt32(at + 8, true),
    ];
    const nanoseconds = BigInt(ms) * NANOSECONDS_A_MILLISECOND;
    if (type.unit === IntervalUnit.YEAR_MONTH) words.push(months);
    else if (type.unit === IntervalUnit.DAY_TIME) words.push(days, ms);
    else words.push(months, days, Number(BigInt.asIntN(32, nanoseconds)), Number(nanoseconds >> 32n));
  }
  return withValues(data, type, Int32Array.from(words));
}

export function isMonthDayNano(type: DataType): boolean {
  return Types.isInterval(type) && type.unit === IntervalUnit.MONTH_DAY_NANO;
}

/** @throws RangeError for an interval that Parquet cannot hold */
export function toInterval(data: Data): Data {
  const view = viewOf(data);
  const words = new Int32Array(3 * data.length);
  for (let row = 0; row < data.length; row++) {
    if (!data.getValid(row)) continue;
    const nanoseconds = view.getBigInt64(16 * row + 8, true);
    const ms = Number(nanoseconds / NANOSECONDS_A_MILLISECOND);
    const parts = [view.getInt32(16 * row, true), view.getInt32(16 * row + 4, true), ms];
    if (nanoseconds % NANOSECONDS_A_MILLISECOND !== 0n || parts.some((part) => part < 0 || part >= 2 ** 31))
      throw new RangeError(
        "its intervals allow no negative parts, and at most 24 days of whole milliseconds",
      );
    words.set(parts, 3 * row);
  }
  return withValues(data, new FixedSizeBinary(WIDTH), new Uint8Array(words.buffer));
}

export function withValues(data: Data, type: DataType, values: ArrayLike<number | bigint>): Data {
  return new Data(type, data.offset, data.length, data.nullCount, [
    undefined,
    values,
    data.nullBitmap,
  ] as never);
}

function nanosecondsAt(view: DataView, row: number): bigint {
  const days = view.getInt32(WIDTH * row + 8, true) - JULIAN_1970;
  return BigInt(days) * NANOSECONDS_A_DAY + view.getBigInt64(WIDTH * row, true);
}

function viewOf({ values }: Data): DataView {
  return new DataView(values.buffer, values.byteOffset, values.byteLength);
}
