/**
 * Reads a value of any type from the text that DuckDB gives it, which is how SQL stores a constant default.
 * Replicas fill columns with the result, so it must stay the same within a feature version of their shard.
 */
import { DataType, DateUnit, type Field, IntervalUnit } from "apache-arrow";
import { integerKey } from "../../arrow/key-value.ts";
import { byteString, type Cell } from "../../cells/cell.ts";
import { cellTypeOf } from "../../cells/cell-types.ts";
import { cellOfConstant, measureOf, valueType } from "./constants.ts";

const DAY_NANOS = 86_400n * 10n ** 9n;

/** Undefined if the column cannot hold it. */
export function cellOfSqlText(field: Field, text: string): Cell | undefined {
  const cell = cellOfConstant(field, text) ?? otherCell(field, text);
  return cell !== undefined && cellTypeOf(field.type).accepts(cell) ? cell : undefined;
}

function otherCell(field: Field, text: string): Cell | undefined {
  const type = valueType(field);
  if (DataType.isInterval(type) || DataType.isDuration(type)) return intervalCell(field, text);
  if (DataType.isDate(type) || DataType.isTimestamp(type)) return distantInstant(field, text);
  const items = /^[[{].*[\]}]$/s.test(text) ? split(text.slice(1, -1), ",") : undefined;
  if (items === undefined || type.children?.[0] === undefined) return undefined;
  const pairOf = (item: string, separator: string) => {
    const [name = "", ...rest] = split(item, separator);
    return [name, rest.join(separator)];
  };
  let cells: (Cell | undefined)[];
  if (DataType.isStruct(type))
    cells = items.map((item, i) => type.children[i] && itemCell(type.children[i], pairOf(item, ":")[1]!));
  else if (DataType.isMap(type)) {
    const fields: Field[] = type.children[0]!.type.children;
    cells = items.map((item) => ifAll(pairOf(item, "=").map((part, i) => itemCell(fields[i]!, part))));
  } else cells = items.map((item) => itemCell(type.children[0]!, item));
  return ifAll(cells);
}

function ifAll(cells: readonly (Cell | undefined)[]): Cell | undefined {
  return cells.includes(undefined) ? undefined : (cells as Cell[]);
}

function itemCell(field: Field, item: string): Cell | undefined {
  const text = item.trim();
  if (text === "NULL") return field.nullable ? null : undefined;
  return cellOfSqlText(field, text.startsWith("'") ? text.slice(1, -1).replace(/\\(.)/gs, "$1") : text);
}

/** Splits outside brackets and quotes. JSON within a list has its own double quotes. */
function split(text: string, separator: string): string[] {
  const parts: string[] = [];
  let [depth, start] = [0, 0];
  for (const { 0: token, index } of text.matchAll(/'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|[[\]{},:=]/gs)) {
    if (token === "[" || token === "{") depth++;
    else if (token === "]" || token === "}") depth--;
    else if (token === separator && depth === 0) {
      parts.push(text.slice(start, index));
      start = index + 1;
    }
  }
  return text === "" ? [] : [...parts, text.slice(start)];
}

const INTERVAL =
  /^(?:(-?\d+) years? ?)?(?:(-?\d+) months? ?)?(?:(-?\d+) days? ?)?(?:(-?)(\d+):(\d\d):(\d\d)(?:\.(\d{1,9}))?)?$/;

function intervalCell(field: Field, text: string): Cell | undefined {
  const parts = INTERVAL.exec(text);
  if (parts === null) return undefined;
  const [, years = 0, months = 0, days = 0, sign, hours = 0, minutes = 0, seconds = 0, fraction = ""] = parts;
  const whole = (BigInt(hours) * 60n + BigInt(minutes)) * 60n + BigInt(seconds);
  const nanos = (sign === "-" ? -1n : 1n) * (whole * 10n ** 9n + BigInt(fraction.padEnd(9, "0")));
  const allMonths = 12 * Number(years) + Number(months);
  const type = valueType(field);
  if (!DataType.isInterval(type)) {
    const units = ((BigInt(days) * DAY_NANOS + nanos) * measureOf(field)!.units!) / 10n ** 9n;
    return allMonths === 0 ? (integerKey(units) as Cell) : undefined;
  }
  if (type.unit !== IntervalUnit.MONTH_DAY_NANO) return undefined;
  const view = new DataView(new ArrayBuffer(16));
  view.setInt32(0, allMonths, true);
  view.setInt32(4, Number(days), true);
  view.setBigInt64(8, nanos, true);
  return byteString(new Uint8Array(view.buffer), 0, 16);
}

/** Infinity, which is the largest stored integer, and the years before 1 and after 9999. */
function distantInstant(field: Field, text: string): Cell | undefined {
  const type = valueType(field);
  const largest = 2n ** (DataType.isDate(type) && type.unit === DateUnit.DAY ? 31n : 63n) - 1n;
  if (/^-?infinity$/.test(text)) return integerKey(text.startsWith("-") ? -largest : largest) as Cell;
  const [, digits, day, era, time] = /^(\d{4,6})(-\d\d-\d\d)( \(BC\))?(.*)$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const year = new Date(0);
  year.setUTCFullYear(era === undefined ? Number(digits) : 1 - Number(digits));
  if (Number.isNaN(year.getTime())) return undefined;
  return cellOfConstant(field, year.toISOString().replace(/-01-01T.*/, `${day}${time}`));
}
