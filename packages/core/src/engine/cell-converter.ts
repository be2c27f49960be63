/** Converts the values of one column of a row type to cells, and back. */
import { DataType, DateUnit, type Decimal, Field, Precision, TimeUnit } from "apache-arrow";
import { doesTypeFit } from "../arrow/schema.ts";
import { columnCodec } from "../row-codec/column-codec.ts";
import { isDecimalText } from "../row-codec/column-types.ts";
import { nullIn } from "../row-codec/row-binding.ts";
import type { SomeRowType } from "../row-codec/row-type.ts";
import { owned } from "../row-codec/value-codec.ts";
import { conformColumn } from "../table/conform.ts";
import { bytesOfCell, type Cell, cellOfText, textOfCell } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { cellOfDecimal, decimalOfCell } from "./cells/decimal-text.ts";
import { type Direct, directNested, isNumber } from "./direct-nested.ts";
import type { ColumnAccess } from "./row-reader.ts";

export interface CellConverter {
  /** Whether its values are 32-bit integers, and their own cells. */
  readonly isInt32: boolean;
  /** @param table its key, for messages */
  toCell(value: unknown, table: string): Cell;
  /** The direct conversion alone. It returns undefined for null, and for a value that needs the codec. */
  readonly toDirectCell: Direct["toCell"];
  toValue(cell: Cell): unknown;
  readonly access: ColumnAccess;
}

/**
 * Common types have a direct conversion. All others, and every invalid value, go through the column's codec,
 * which defines the result and the error.
 *
 * @param number the position of the column in the row type
 * @param stored the table's column with its name, if there is one
 */
export function converterOf(type: SomeRowType, number: number, stored: Field | undefined): CellConverter {
  const field = type.schema.fields[number]!;
  const columnType = type.columnTypes[number];
  const cells = cellTypeOf(field.type);
  const values = DataType.isDictionary(field.type) ? field.type.dictionary : field.type;
  const direct = directOf(values, columnType !== undefined);
  const takesNull = field.nullable && stored?.nullable !== false && !DataType.isUnion(field.type);
  const isStricter = stored !== undefined && (field.nullable ? !stored.nullable : false);
  const needsCheck = stored !== undefined && (isStricter || !doesTypeFit(stored.type, field.type));
  const reader = columnCodec(new Field(field.name, field.type, true));

  const byCodec = (value: unknown, table: string): Cell => {
    const column = type.format.columns[number]!.write([value]);
    if (needsCheck) conformColumn(stored, field, column, table);
    return cells.read(column, 0);
  };
  const toStoredCell = (value: unknown, table: string): Cell =>
    direct.toCell(value) ??
    (takesNull && (value === null || value === undefined) ? null : byCodec(value, table));
  const toValue = (cell: Cell): unknown => {
    const value = cell === null ? null : (direct.toValue(cell) ?? owned(reader.read(cells.build([cell]), 0)));
    if (value === null && !field.nullable && stored?.nullable === true) throw nullIn(field.name);
    return value === null || columnType === undefined ? value : columnType.fromStored(value);
  };
  const isPlain = columnType === undefined;
  let access: ColumnAccess = "get";
  if (isPlain && direct === TEXT) access = "text";
  if (isPlain && isNumber(values)) access = "number";
  // The value of a list shares nothing with its cell, and a copy of a vector costs as much as the value.
  if (DataType.isList(values) || DataType.isFixedSizeList(values)) access = "borrow";
  const isTime = !isPlain && DataType.isTimestamp(values) && values.unit === TimeUnit.MILLISECOND;
  const toTime = (cell: Cell) => (typeof cell === "number" ? columnType!.fromStored(cell) : toValue(cell));
  let toCell = toStoredCell;
  // V8 inlines a call only if its site has always had the same function.
  if (!isPlain) toCell = (value, table) => toStoredCell(type.storedValue(number, value), table);
  else if (direct === TEXT) toCell = (value, table) => TEXT.toCell(value) ?? toStoredCell(value, table);
  else if (direct === INT32) toCell = (value, table) => INT32.toCell(value) ?? toStoredCell(value, table);
  const converter = {
    isInt32: isPlain && direct === INT32,
    toCell,
    toDirectCell: isPlain
      ? direct.toCell
      : (value: unknown) => direct.toCell(type.storedValue(number, value)),
    toValue: isTime ? toTime : toValue,
    access,
  };
  const isSameType = stored === undefined || doesTypeFit(stored.type, field.type);
  return isDecimalText(columnType) && isSameType
    ? withShortDecimals(converter, values as Decimal)
    : converter;
}

function withShortDecimals(general: CellConverter, { precision, scale }: Decimal): CellConverter {
  const toValue = (cell: Cell) =>
    (cell === null ? undefined : decimalOfCell(cell as string, scale)) ?? general.toValue(cell);
  return {
    isInt32: false,
    toCell: (value, table) => cellOfDecimal(value, precision, scale) ?? general.toCell(value, table),
    toDirectCell: (value) => cellOfDecimal(value, precision, scale),
    toValue,
    access: "get",
  };
}

const NONE: Direct = { toCell: () => undefined, toValue: () => undefined };
const TEXT: Direct = {
  toCell: (value) => (typeof value === "string" ? cellOfText(value) : undefined),
  toValue: (cell) => textOfCell(cell as string),
};
const BOOLEAN: Direct = {
  toCell: (value) => (typeof value === "boolean" ? Number(value) : undefined),
  toValue: (cell) => cell === 1,
};
const INT32: Direct = {
  toCell: (value) => (typeof value === "number" && (value | 0) === value ? value | 0 : undefined),
  toValue: (cell) => cell,
};
const DAY_MS = 86_400_000;

/** @param isConverted whether a `ColumnType` takes the value, so that its class does not matter */
function directOf(type: DataType, isConverted: boolean): Direct {
  if (DataType.isUtf8(type) || DataType.isLargeUtf8(type) || DataType.isUtf8View(type)) return TEXT;
  if (DataType.isBool(type)) return BOOLEAN;
  if (DataType.isInt(type))
    return type.bitWidth === 64 ? bigints(type.isSigned) : integers(type.bitWidth, type.isSigned);
  if (DataType.isFloat(type) && type.precision !== Precision.HALF)
    return floats(type.precision === Precision.SINGLE);
  if (DataType.isTimestamp(type) && type.unit === TimeUnit.MILLISECOND) return milliseconds(1);
  if (DataType.isTimestamp(type) && type.unit === TimeUnit.MICROSECOND) return milliseconds(1000);
  if (DataType.isDate(type)) return type.unit === DateUnit.DAY ? days() : milliseconds(1);
  if (DataType.isBinary(type)) return { ...NONE, toValue: (cell) => bytesOfCell(cell as string) };
  if (DataType.isDecimal(type) && isConverted)
    return { ...NONE, toValue: (cell) => new Uint32Array(bytesOfCell(cell as string).buffer) };
  return directNested(type, (child) => directOf(child, false)) ?? NONE;
}

function integers(bitWidth: number, isSigned: boolean): Direct {
  const low = isSigned ? -(2 ** (bitWidth - 1)) : 0;
  const end = low + 2 ** bitWidth;
  if (bitWidth === 32 && isSigned) return INT32;
  return {
    // An integer has no negative zero.
    toCell: (value) =>
      typeof value === "number" && Number.isInteger(value) && value >= low && value < end
        ? value + 0
        : undefined,
    toValue: (cell) => cell,
  };
}

function bigints(isSigned: boolean): Direct {
  return {
    toCell: (value) => {
      const number = typeof value === "bigint" ? Number(value) : Number.NaN;
      return Number.isSafeInteger(number) && (isSigned || number >= 0) ? number : undefined;
    },
    toValue: (cell) => BigInt(cell as number),
  };
}

function floats(isSingle: boolean): Direct {
  return {
    toCell: (value) => (typeof value !== "number" ? undefined : isSingle ? Math.fround(value) : value),
    toValue: (cell) => (typeof cell === "number" ? cell : Number.NaN),
  };
}

/** @param units how many units of the column a millisecond has */
function milliseconds(units: number): Direct {
  return {
    toCell: (value) =>
      Number.isInteger(value) && Number.isSafeInteger((value as number) * units)
        ? (value as number) * units + 0
        : undefined,
    toValue: (cell) =>
      typeof cell === "number" && (units === 1 || cell % units === 0) ? cell / units : undefined,
  };
}

function days(): Direct {
  return {
    toCell: (value) => {
      const day = typeof value === "number" ? value / DAY_MS : Number.NaN;
      return (day | 0) === day ? day | 0 : undefined;
    },
    toValue: (cell) => (cell as number) * DAY_MS,
  };
}
