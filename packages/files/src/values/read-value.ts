/**
 * Reads Arrow values of every type as plain values. It does not use apache-arrow's accessors, because they
 * return times as milliseconds in a double and decimals without their point.
 */

import {
  type Data,
  type DataType,
  type Date_,
  DateUnit,
  type Decimal,
  type Duration,
  type Float,
  type Int,
  type Interval,
  IntervalUnit,
  Precision,
  type Struct,
  type Time,
  type Timestamp,
  TimeUnit,
  Type,
  Vector,
} from "@khonsu/core/apache-arrow";
import { bytesAt, decimalAt, entryAt, isBitSet, itemsAt, memberAt } from "@khonsu/core/internal";
import { dateText, durationText, timestampText, timeText } from "./civil-time.ts";
import type { Plain } from "./plain.ts";

const DAY_MS = 86_400_000n;

/** Reads a row of `data`. */
export type Reader = (row: number) => Plain;

export function readerOf(data: Data): Reader {
  const read = valueReader(data);
  // Unions have no validity bitmap of their own, and neither have null columns.
  if (data.nullCount === 0 || data.typeId === Type.Union || data.typeId === Type.Null) return read;
  return (row) => (data.getValid(row) ? read(row) : null);
}

function valueReader(data: Data): Reader {
  const { values } = data;
  const count = (row: number) => BigInt(values[row]);
  switch (data.typeId) {
    case Type.Null:
      return () => null;
    case Type.Int:
      return (data.type as Int).bitWidth === 64 ? count : (row) => Number(values[row]);
    case Type.Float:
      return floatReader(data);
    case Type.Decimal:
      return (row) => decimalText(data, row);
    case Type.Date:
      return (data.type as Date_).unit === DateUnit.DAY
        ? (row) => dateText(count(row))
        : (row) => dateFromMs(count(row));
    case Type.Time:
      return (row) => timeText(count(row), (data.type as Time).unit);
    case Type.Timestamp: {
      const { unit, timezone } = data.type as Timestamp;
      return (row) => timestampText(count(row), unit, Boolean(timezone));
    }
    case Type.Duration:
      return (row) => durationText(count(row), (data.type as Duration).unit);
    case Type.Interval:
      return (row) => intervalText(data, row);
    case Type.Bool:
      return (row) => isBitSet(values, data.offset + row);
    case Type.Utf8:
    case Type.LargeUtf8:
    case Type.Utf8View:
      return (row) => decoder.decode(bytesAt(data, row));
    case Type.Dictionary:
      return nestedReader(data, data.dictionary?.data ?? [], entryAt);
    case Type.Union:
      return nestedReader(data, data.children, memberAt);
    case Type.List:
    case Type.LargeList:
    case Type.FixedSizeList:
    case Type.Map:
      return listReader(data);
    case Type.Struct:
      return structReader(data);
    default:
      return (row) => Buffer.from(bytesAt(data, row)).toString("base64");
  }
}

/** A byte order mark at the start of a text is part of it. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** @param find locates the value of a row in one of the parts */
function nestedReader(data: Data, parts: readonly Data[], find: typeof entryAt): Reader {
  const readers = parts.map(readerOf);
  const read = (_: Data, at: number, part: number) => readers[part]!(at);
  return (row) => find(data, row, read);
}

/** A map is a list of pairs, because its keys may have any type. */
function listReader(data: Data): Reader {
  const [child] = data.children;
  const item = readerOf(child!);
  const [key, value] = data.typeId === Type.Map ? child!.children.map(readerOf) : [];
  const read = (_: Data, at: number) => (key && value ? [key(at), value(at)] : item(at));
  return (row) => itemsAt(data, row, read);
}

function structReader(data: Data): Reader {
  const { children } = data.type as Struct;
  const fields = children.map(({ name }, i) => [name, readerOf(data.children[i]!)] as const);
  return (row) => Object.fromEntries(fields.map(([name, read]) => [name, read(row)]));
}

function floatReader(data: Data): Reader {
  const { precision } = data.type as Float;
  if (precision === Precision.DOUBLE) return (row) => Number(data.values[row]);
  if (precision === Precision.SINGLE) return (row) => shortestFloat32(Number(data.values[row]));
  const vector = new Vector([data]);
  return (row) => Number(vector.get(row));
}

/**
 * The shortest decimal number that rounds to this 32-bit float, such as 0.1 in place of 0.10000000149011612.
 */
function shortestFloat32(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Object.is(Math.fround(short), value)) return short;
  }
  return value;
}

function decimalText(data: Data, row: number): string {
  const digits = decimalAt(data, row);
  const { scale } = data.type as Decimal;
  if (scale <= 0) return String(digits * 10n ** BigInt(-scale));
  const text = String(digits < 0n ? -digits : digits).padStart(scale + 1, "0");
  return `${digits < 0n ? "-" : ""}${text.slice(0, -scale)}.${text.slice(-scale)}`;
}

/** The format requires a date in milliseconds to be a whole day. One that is not is shown with its time. */
function dateFromMs(ms: bigint): string {
  return ms % DAY_MS === 0n ? dateText(ms / DAY_MS) : timestampText(ms, TimeUnit.MILLISECOND, false);
}

function intervalText({ type, values }: Data, row: number): string {
  const { unit } = type as Interval;
  const part = (width: number, i: number) => Number(values[row * width + i]);
  if (unit === IntervalUnit.YEAR_MONTH) return `P${part(1, 0)}M`;
  if (unit === IntervalUnit.DAY_TIME) return `P${part(2, 0)}DT${part(2, 1) / 1000}S`;
  const nanoseconds = new BigInt64Array(new Int32Array([part(4, 2), part(4, 3)]).buffer)[0]!;
  const seconds = durationText(nanoseconds, TimeUnit.NANOSECOND).replace("PT", "").replace("S", "");
  return `P${part(4, 0)}M${part(4, 1)}DT${seconds}S`;
}

/** Whether a value of this type has several parts, so that a cell contains it as JSON. */
export function isNested(type: DataType): boolean {
  return [Type.List, Type.LargeList, Type.FixedSizeList, Type.Struct, Type.Map].includes(type.typeId);
}
