/** Converts the cells of a result to the values that `sqlRows` returns. */
import { DataType, type Field, TimeUnit } from "@khonsu/core/apache-arrow";
import type { Cell } from "@khonsu/core/internal";
import { bytesOfCell, decimalOfCell, decimalOfUnits, textOfCell } from "@khonsu/core/tables";
import { sortReader } from "./cells.ts";
import { isBytes, isText } from "./scalar.ts";
import { logicalTypeOf } from "./sql-type.ts";

type Reader = (cell: Cell) => unknown;

const DAY_MS = 86_400_000;
/** The engine's `infinity` is the largest integer of its type. */
const [INFINITE_DAYS, INFINITE_TIMESTAMP] = [2 ** 31 - 1, 2n ** 63n - 1n];

/** Makes objects with a property for each field. */
export function objectReader(fields: readonly Field[]): (cells: readonly Cell[]) => Record<string, unknown> {
  const [names, readers] = [fields.map(({ name }) => name), fields.map(readerOf)];
  // A copy has all its properties from the start, even one with the name `__proto__`.
  const nulls = Object.fromEntries(names.map((name) => [name, null as unknown]));
  return (cells) => {
    const row = { ...nulls };
    for (let i = 0; i < names.length; i++) if (cells[i] !== null) row[names[i]!] = readers[i]!(cells[i]!);
    return row;
  };
}

/** It is not called for null. */
function readerOf(field: Field): Reader {
  const { type } = field;
  if (isText(type)) return (cell) => textOfCell(cell as string);
  if (isBytes(type)) return (cell) => bytesOfCell(cell as string);
  if (DataType.isBool(type)) return (cell) => cell === 1;
  if (DataType.isFloat(type)) return (cell) => (typeof cell === "bigint" ? Number.NaN : cell);
  if (DataType.isDecimal(type)) return decimalReader(field, type.scale);
  if (DataType.isDate(type))
    return (cell) =>
      Math.abs(cell as number) === INFINITE_DAYS
        ? (cell as number) * Infinity
        : new Date((cell as number) * DAY_MS);
  if (DataType.isTimestamp(type)) return timestampReader(type.unit);
  if (DataType.isInterval(type)) return readInterval;
  if (DataType.isStruct(type)) return objectReader(type.children) as Reader;
  if (DataType.isMap(type)) {
    const [key, value] = type.children[0]!.type.children.map(orNull) as [Reader, Reader];
    return (cell) => new Map((cell as Cell[][]).map((entry) => [key(entry[0]!), value(entry[1]!)]));
  }
  if (DataType.isList(type) || DataType.isFixedSizeList(type)) return listReader(type.children[0]!);
  const isWide = (DataType.isInt(type) || DataType.isTime(type)) && type.bitWidth === 64;
  return isWide ? (cell) => BigInt(cell as number) : (cell) => cell;
}

function orNull(field: Field): Reader {
  const read = readerOf(field);
  return (cell) => (cell === null ? null : read(cell));
}

function decimalReader(field: Field, scale: number): Reader {
  const unscaled = sortReader(field);
  if (logicalTypeOf(field) === "HUGEINT") return (cell) => BigInt(unscaled(cell)!);
  return (cell) => decimalOfCell(cell as string, scale) ?? decimalOfUnits(BigInt(unscaled(cell)!), scale);
}

function timestampReader(unit: TimeUnit): Reader {
  const perMs = 1000 ** (unit - TimeUnit.MILLISECOND);
  return (cell) => {
    if (cell === INFINITE_TIMESTAMP || cell === -INFINITE_TIMESTAMP) return Number(cell) * Infinity;
    if (unit <= TimeUnit.MILLISECOND) return new Date(Number(cell) * (unit === TimeUnit.SECOND ? 1000 : 1));
    if (typeof cell === "number") return new Date((cell - (((cell % perMs) + perMs) % perMs)) / perMs);
    const [value, divisor] = [cell as bigint, BigInt(perMs)];
    return new Date(Number(value / divisor) - (value % divisor < 0n ? 1 : 0));
  };
}

function readInterval(cell: Cell): unknown {
  const view = new DataView(bytesOfCell(cell as string).buffer);
  const microseconds = view.getBigInt64(8, true) / 1000n;
  return { months: view.getInt32(0, true), days: view.getInt32(4, true), microseconds };
}

function listReader(item: Field): Reader {
  const read = orNull(item);
  // The cell of a list of numbers may be their bytes.
  const itemsOf = (cell: Cell): Iterable<Cell> =>
    cell instanceof Uint8Array ? new item.type.ArrayType(Uint8Array.from(cell).buffer) : (cell as Cell[]);
  return (cell) => Array.from(itemsOf(cell), (each) => read(each));
}
