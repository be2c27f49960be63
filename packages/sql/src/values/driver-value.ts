/** Converts the cells of a result to the values that query builders expect from a driver for PostgreSQL. */
import { DataType, type Field, TimeUnit } from "@khonsu/core/apache-arrow";
import { SqlError } from "../sql-error.ts";
import { type Interval, plainReaderOf, type Reader } from "./plain-value.ts";
import { logicalTypeOf } from "./sql-type.ts";

/** Kysely passes on what its driver returns. */
export function kyselyReaderOf(field: Field): Reader | undefined {
  const { type } = field;
  const plain = plainReaderOf(field);
  if (DataType.isTime(type)) return (cell) => clockText(BigInt(cell as bigint), type.unit);
  if (DataType.isInterval(type)) return (cell) => intervalText(plain!(cell) as Interval);
  return logicalTypeOf(field) === "JSON" ? (cell) => parsedJson(cell as string) : plain;
}

/** Drizzle's columns convert dates and timestamps from text, which keeps the microseconds in string mode. */
export function drizzleReaderOf(field: Field): Reader | undefined {
  const { type } = field;
  const read = kyselyReaderOf(field);
  if (DataType.isDate(type)) return (cell) => calendarText(read!(cell), (day) => day);
  if (DataType.isTimestamp(type)) {
    const perDay = 86_400n * unitsPerSecond(type.unit);
    const zone = type.timezone ? "+00" : "";
    return (cell) => {
      const sinceMidnight = ((BigInt(cell as bigint) % perDay) + perDay) % perDay;
      return calendarText(read!(cell), (day) => `${day} ${clockText(sinceMidnight, type.unit)}${zone}`);
    };
  }
  if (logicalTypeOf(field) !== "JSON") return read;
  // Drizzle's columns parse each string that they get, which would turn the JSON string "1" into a number.
  return (cell) => {
    const value = read!(cell);
    return typeof value === "string" ? cell : value;
  };
}

function parsedJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    const message = "The result has JSON that JavaScript cannot parse, such as NaN: cast it to text";
    throw new SqlError("KHONSU_SQL_INVALID", message, { cause });
  }
}

/** @param value a `Date`, or an infinite number */
function calendarText(value: unknown, withTime: (day: string) => string): string {
  if (value instanceof Date) return withTime(value.toISOString().split("T")[0]!);
  return value === Infinity ? "infinity" : "-infinity";
}

function unitsPerSecond(unit: TimeUnit): bigint {
  return 1000n ** BigInt(unit);
}

/** Such as `04:05:06.5`. The hours may exceed a day. */
function clockText(units: bigint, unit: TimeUnit): string {
  const perSecond = unitsPerSecond(unit);
  const seconds = units / perSecond;
  const parts = [seconds / 3600n, (seconds / 60n) % 60n, seconds % 60n];
  const clock = parts.map((part) => String(part).padStart(2, "0")).join(":");
  const fraction = String(units % perSecond)
    .padStart(3 * unit, "0")
    .replace(/0+$/, "");
  return fraction === "" ? clock : `${clock}.${fraction}`;
}

/** Such as `1 year 2 mons 3 days 04:05:06`. A positive part has no sign, so that DuckDB can read the text. */
function intervalText({ months, days, microseconds }: Interval): string {
  const counts = { year: Math.trunc(months / 12), mon: months % 12, day: days };
  const parts = Object.entries(counts)
    .filter(([, count]) => count !== 0)
    .map(([name, count]) => `${count} ${name}${count === 1 ? "" : "s"}`);
  if (microseconds < 0n) parts.push(`-${clockText(-microseconds, TimeUnit.MICROSECOND)}`);
  else if (microseconds > 0n || parts.length === 0) parts.push(clockText(microseconds, TimeUnit.MICROSECOND));
  return parts.join(" ");
}
