/**
 * Converts between scalars and the cells in which the store holds values, and tells which cells compare or
 * read as the engine's values do. Undefined always means that only the engine can decide (SQ-8).
 */
import { DataType, DateUnit, type Field, Precision, TimeUnit } from "@khonsu/core/apache-arrow";
import { type Cell, canonicalUuid, holdsUuidBytes } from "@khonsu/core/internal";
import { cellOfText, cellTypeOf, type SortValue, textOfCell } from "@khonsu/core/tables";
import { columnValue } from "./column-value.ts";
import { isBytes, isText, type Scalar, timeOf, timeScalar, valueTypeOf } from "./scalar.ts";
import { logicalTypeOf, sqlTypeOf } from "./sql-type.ts";

export type CellConversion = (cell: Cell) => Cell;

export const unchanged: CellConversion = (cell) => cell;

/** The cell that an assignment of the value stores, and that a comparison with it can use. */
export function cellOf(given: Scalar, field: Field): Cell | undefined {
  const scalar = columnValue(given, field);
  switch (scalar?.kind) {
    case undefined:
      return undefined;
    case "integer":
      return integerCell(scalar.value);
    case "text":
      return cellOfText(scalar.value);
    case "boolean":
      return Number(scalar.value);
    case "time":
      return integerCell(scalar.value / timeOf(valueTypeOf(field.type))!.nanos);
    case "decimal":
      return decimalCell(scalar.value, valueTypeOf(field.type));
    default:
      return scalar!.value;
  }
}

/** Gives the cell for a time in milliseconds after 1970, cut to the unit of the column. */
export function timeWriter({ type }: Field): ((milliseconds: number) => Cell) | undefined {
  const time = timeOf(valueTypeOf(type));
  return time && ((milliseconds) => integerCell((BigInt(milliseconds) * 1_000_000n) / time.nanos));
}

function integerCell(value: bigint): Cell {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

function decimalCell(value: bigint, type: DataType): Cell {
  const words = BigInt64Array.of(value, value >> 64n, value >> 128n, value >> 192n);
  return Buffer.from(words.buffer).toString("latin1", 0, DataType.isDecimal(type) ? type.bitWidth / 8 : 0);
}

/** Reads the cells of a column, other than null. The result is undefined for a value such as NaN. */
export function scalarReader(field: Field): ((cell: Cell) => Scalar | undefined) | undefined {
  // The casts from these types differ from those of the types that store them.
  if (logicalTypeOf(field) !== undefined || domainOf(field) === undefined) return undefined;
  const type = valueTypeOf(field.type);
  if (DataType.isInt(type)) return (cell) => ({ kind: "integer", value: BigInt(cell as number) });
  if (DataType.isFloat(type))
    return (cell) => (Number.isFinite(cell) ? { kind: "float", value: cell as number } : undefined);
  if (DataType.isBool(type)) return (cell) => ({ kind: "boolean", value: cell === 1 });
  if (isText(type)) return (cell) => ({ kind: "text", value: textOfCell(cell as string) });
  if (isBytes(type)) return (cell) => ({ kind: "bytes", value: cell as string });
  if (DataType.isDecimal(type)) {
    const [{ precision, scale }, unscaled] = [type, sortReader(field)];
    const digits = precision - scale;
    return (cell) => ({ kind: "decimal", value: BigInt(unscaled(cell)!), scale, digits });
  }
  const time = timeOf(type)!;
  return (cell) => timeScalar(BigInt(cell as number) * time.nanos, time.type);
}

/** Gives the cells of a column the form in which indexes compare them, as the engine does (TB-10). */
export function sortReader({ type }: Field): (cell: Cell) => SortValue {
  const { toKey, toSortValue = toKey } = cellTypeOf(type);
  if (toSortValue === undefined) return (cell) => cell as SortValue;
  return (cell) => (cell === null ? null : toSortValue(cell));
}

/** Columns with the same result compare by their sort values, and have equal cells for equal values. */
export function domainOf(field: Field): string | undefined {
  const [type, name] = [valueTypeOf(field.type), sqlTypeOf(field)];
  if (name === undefined || name === "JSON") return undefined;
  if (DataType.isInt(type)) return "integer";
  if (DataType.isFloat(type)) return type.precision === Precision.HALF ? undefined : name;
  if (DataType.isDecimal(type)) return `${type.bitWidth} bits, scale ${type.scale}`;
  if (isText(type) || isBytes(type) || DataType.isBool(type))
    return `${name}${isBytes(type) ? " bytes" : ""}`;
  const time = timeOf(type);
  return time && `${name} in ${time.nanos} ns`;
}

/** Whether each cell of one column is that of the same value in the other. */
export function haveSameCells(a: Field, b: Field): boolean {
  const domain = domainOf(a);
  const isFixed = DataType.isFixedSizeBinary(valueTypeOf(b.type));
  return (
    a === b || (domain !== undefined && domain === domainOf(b) && sqlTypeOf(a) === sqlTypeOf(b) && !isFixed)
  );
}

/** Converts the cells of a column, other than null, to those of the column that the engine returns for it. */
export function resultConversion(field: Field): CellConversion | undefined {
  const type = valueTypeOf(field.type);
  if (holdsUuidBytes(field))
    return (cell) => canonicalUuid(Buffer.from(cell as string, "latin1").toString("hex"))!;
  if (logicalTypeOf(field) === "UUID") return (cell) => canonicalUuid(cell as string) ?? cell;
  // The engine replaces bytes that are not UTF-8.
  if (isText(type)) return (cell) => cellOfText(textOfCell(cell as string))!;
  if (DataType.isTimestamp(type) && type.timezone && type.unit < TimeUnit.MICROSECOND) {
    const micros = timeOf(type)!.nanos / 1000n;
    return (cell) => integerCell(BigInt(cell as number) * micros);
  }
  return sqlTypeOf(field) !== undefined && isReturnedAsStored(field) ? unchanged : undefined;
}

function isReturnedAsStored(field: Field): boolean {
  const type = valueTypeOf(field.type);
  if (DataType.isList(type) || DataType.isFixedSizeList(type) || DataType.isStruct(type))
    return type.children.every(isReturnedAsStored);
  if (DataType.isFloat(type)) return type.precision !== Precision.HALF;
  if (DataType.isDecimal(type)) return type.bitWidth === 128;
  if (DataType.isDate(type)) return type.unit === DateUnit.DAY;
  if (DataType.isTime(type)) return type.unit >= TimeUnit.MICROSECOND;
  if (DataType.isTimestamp(type)) return !type.timezone || type.unit === TimeUnit.MICROSECOND;
  if (isText(type) || isBytes(type)) return logicalTypeOf(field) !== "UUID";
  return DataType.isInt(type) || DataType.isBool(type) || DataType.isNull(type);
}
