/** Converts the cells of a result to the values that `sqlRows` returns. */
import { DataType, Field, Struct, TimeUnit } from "@khonsu/core/apache-arrow";
import type { Cell } from "@khonsu/core/internal";
import { bytesOfCell, cellValuesOf, decimalOfCell, decimalOfUnits } from "@khonsu/core/tables";
import { sortReader } from "./cells.ts";
import { logicalTypeOf } from "./sql-type.ts";

export type Reader = (cell: Cell) => unknown;

const DAY_MS = 86_400_000;
/** The engine's `infinity` is the largest integer of its type. */
const [INFINITE_DAYS, INFINITE_TIMESTAMP] = [2 ** 31 - 1, 2n ** 63n - 1n];

/** Reads the cells of a row as an object with a property for each field, or as an array. */
export function rowReader(
  fields: readonly Field[],
  isArray: boolean,
  valueReaderOf: (field: Field) => Reader | undefined,
): (cells: readonly Cell[]) => object {
  const options = { readerOf: valueReaderOf };
  if (!isArray) {
    const row = new Field("row", new Struct([...fields]));
    return cellValuesOf(row, options).present.toValue as (cells: readonly Cell[]) => object;
  }
  const columns = fields.map((field) => cellValuesOf(field, options));
  return (cells) => columns.map(({ toValue }, i) => toValue(cells[i]!));
}

/** The types whose values in SQL differ from those of a row type. It is not called for null. */
export function plainReaderOf(field: Field): Reader | undefined {
  const { type } = field;
  if (DataType.isDecimal(type)) return decimalReader(field, type.scale);
  if (DataType.isDate(type))
    return (cell) =>
      Math.abs(cell as number) === INFINITE_DAYS
        ? (cell as number) * Infinity
        : new Date((cell as number) * DAY_MS);
  if (DataType.isTimestamp(type)) return timestampReader(type.unit);
  return DataType.isInterval(type) ? readInterval : undefined;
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

export interface Interval {
  readonly months: number;
  readonly days: number;
  readonly microseconds: bigint;
}

function readInterval(cell: Cell): Interval {
  const view = new DataView(bytesOfCell(cell as string).buffer);
  const microseconds = view.getBigInt64(8, true) / 1000n;
  return { months: view.getInt32(0, true), days: view.getInt32(4, true), microseconds };
}
