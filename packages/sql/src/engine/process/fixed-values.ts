/** The values of Arrow columns whose rows all have one width, as the engine stores them. */
import duckdb, { type LogicalType } from "@duckdb/node-bindings";
import {
  type Data,
  type DataType,
  type Date_,
  DateUnit,
  type Decimal,
  type Float,
  type Interval,
  IntervalUnit,
  Precision,
  type Time,
  type Timestamp,
  TimeUnit,
  Type,
  Vector,
} from "@khonsu/core/apache-arrow";
import { canonicalUuid } from "@khonsu/core/internal";
import { EngineFault } from "./fault.ts";
import { microsOf } from "./micros.ts";

const WIDTH_MAX = 16;
const DAY_MS = 86_400_000;

/** The bytes of `length` rows from `start`, in the layout of a DuckDB vector of type `logical`. */
export function fixedValues(
  data: Data,
  logical: LogicalType,
  start: number,
  length: number,
): ArrayBufferView {
  const { type } = data;
  const plain = () => data.values.subarray(start * data.stride, (start + length) * data.stride);
  switch (type.typeId) {
    case Type.Bool:
      return bytesOfBits(data, start, length);
    case Type.Float:
      if ((type as Float).precision !== Precision.HALF) return plain();
      return Float32Array.from(valuesOf(data, start, length), (value) => Number(value ?? 0));
    case Type.Decimal:
      return decimals(data, logical, start, length);
    case Type.Date:
      if ((type as Date_).unit === DateUnit.DAY) return plain();
      return Int32Array.from(wholeNumbers(data, start, length), (ms) => Math.floor(Number(ms) / DAY_MS));
    case Type.Time:
      if ((type as Time).unit === TimeUnit.NANOSECOND) return plain();
      return micros(data, (type as Time).unit, start, length);
    case Type.Timestamp:
      // Without a time zone the engine has a type for each unit.
      if (duckdb.get_type_id(logical) !== duckdb.Type.TIMESTAMP_TZ) return plain();
      return micros(data, (type as Timestamp).unit, start, length);
    case Type.Interval:
      return intervals(data, start, length);
    case Type.Duration:
      return duckdb.get_type_id(logical) === duckdb.Type.INTERVAL ? durations(data, start, length) : plain();
    default:
      return plain();
  }
}

/** The values as apache-arrow reads them. Slow, for types that are rare. */
export function valuesOf(data: Data, start: number, length: number): readonly unknown[] {
  const vector = new Vector([data]);
  return Array.from({ length }, (_, row) => vector.get(start + row));
}

/**
 * A UUID of the engine is a number of 128 bits whose highest bit is inverted.
 *
 * @throws EngineFault for other text, which a program can have written
 */
export function uuids(data: Data, start: number, length: number): BigUint64Array {
  const words = new BigUint64Array(length * 2);
  for (const [row, value] of valuesOf(data, start, length).entries()) {
    if (value === null) continue;
    const text = typeof value === "string" ? value : Buffer.from(value as Uint8Array).toString("hex");
    const uuid = canonicalUuid(text);
    if (uuid === undefined) {
      const message = `A UUID column holds ${JSON.stringify(text.slice(0, 60))}, which is not a UUID`;
      throw new EngineFault({ type: "Conversion", message });
    }
    const number = BigInt(`0x${uuid.replaceAll("-", "")}`);
    words[row * 2] = number;
    words[row * 2 + 1] = (number >> 64n) ^ (1n << 63n);
  }
  return words;
}

function bytesOfBits(data: Data, start: number, length: number): Uint8Array {
  const bits = data.values as Uint8Array;
  return Uint8Array.from({ length }, (_, row) => {
    const at = data.offset + start + row;
    return (bits[at >> 3]! >> (at & 7)) & 1;
  });
}

function wholeNumbers(
  data: Data,
  start: number,
  length: number,
): ArrayLike<number | bigint> & Iterable<number | bigint> {
  return data.values.subarray(start, start + length);
}

/** @throws EngineFault for a time that the engine cannot represent */
function micros(data: Data, unit: TimeUnit, start: number, length: number): BigInt64Array {
  const values = wholeNumbers(data, start, length);
  const target = new BigInt64Array(length);
  // A null row may contain any value, which must not cause a range error.
  for (let row = 0; row < length; row++)
    if (data.nullCount === 0 || data.getValid(start + row))
      target[row] = microsOf(BigInt(values[row]!), unit);
  return target;
}

/** The engine stores a decimal number in 2, 4, 8 or 16 bytes, by its precision. */
function decimals(data: Data, logical: LogicalType, start: number, length: number): ArrayBufferView {
  const { Type: SqlType } = duckdb;
  const from = (data.type as Decimal).bitWidth / 8;
  const to =
    { [SqlType.SMALLINT]: 2, [SqlType.INTEGER]: 4, [SqlType.BIGINT]: 8 }[
      duckdb.decimal_internal_type(logical) as number
    ] ?? WIDTH_MAX;
  const { buffer, byteOffset } = data.values as Uint32Array;
  const source = new Uint8Array(buffer, byteOffset + start * from, length * from);
  if (from === to) return source;
  const words = new Int32Array(source.buffer, source.byteOffset, source.length / 4);
  const [stride, width] = [from / 4, Math.max(to / 4, 1)];
  const target = new Int32Array(length * width);
  for (let row = 0; row < length; row++)
    for (let i = 0; i < width; i++)
      target[row * width + i] = i < stride ? words[row * stride + i]! : words[(row + 1) * stride - 1]! >> 31;
  return to === 2 ? new Int16Array(target) : target;
}

/** An interval of the engine is 4 bytes of months, 4 of days and 8 of microseconds. */
function intervals(data: Data, start: number, length: number): Uint8Array {
  const { unit } = data.type as Interval;
  const target = new DataView(new ArrayBuffer(length * WIDTH_MAX));
  const source = data.values as Int32Array;
  for (let row = 0; row < length; row++) {
    const [months, days, micros] = intervalAt(source, unit, start + row);
    target.setInt32(row * WIDTH_MAX, months, true);
    target.setInt32(row * WIDTH_MAX + 4, days, true);
    target.setBigInt64(row * WIDTH_MAX + 8, micros, true);
  }
  return new Uint8Array(target.buffer);
}

export function intervalAt(
  source: Int32Array,
  unit: IntervalUnit,
  row: number,
): readonly [number, number, bigint] {
  if (unit === IntervalUnit.YEAR_MONTH) return [source[row]!, 0, 0n];
  if (unit === IntervalUnit.DAY_TIME) return [0, source[row * 2]!, BigInt(source[row * 2 + 1]!) * 1000n];
  const view = new DataView(source.buffer, source.byteOffset + row * WIDTH_MAX, WIDTH_MAX);
  return [view.getInt32(0, true), view.getInt32(4, true), view.getBigInt64(8, true) / 1000n];
}

function durations(data: Data, start: number, length: number): Uint8Array {
  const { unit } = data.type as DataType & { readonly unit: TimeUnit };
  const target = new BigInt64Array(length * 2);
  for (const [row, value] of micros(data, unit, start, length).entries()) target[row * 2 + 1] = value;
  return new Uint8Array(target.buffer);
}
