/**
 * Converts the values of one column of a row type to cells, and back. It adds two things to the conversion of
 * the column's Arrow type: the `ColumnType`, such as `date()`, and the checks against the table's own column.
 */
import { DataType, type Decimal, type Field, TimeUnit } from "apache-arrow";
import { doesTypeFit } from "../arrow/schema.ts";
import type { Cell } from "../cells/cell.ts";
import { cellValuesOf } from "../cells/cell-values.ts";
import { INT32, isNumber, TEXT } from "../cells/flat-values.ts";
import { isDecimalText } from "../schema/column-types.ts";
import { nullIn } from "../schema/row-binding.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import { conformColumn } from "../table/conform.ts";
import { cellOfDecimal, decimalOfCell } from "./cells/decimal-text.ts";
import type { ColumnAccess } from "./row-reader.ts";

export interface CellConverter {
  /** Whether its values are 32-bit integers, and their own cells. */
  readonly isInt32: boolean;
  /** @param table its key, for messages */
  toCell(value: unknown, table: string): Cell;
  toValue(cell: Cell): unknown;
  readonly access: ColumnAccess;
}

/**
 * @param number the position of the column in the row type
 * @param stored the table's column with its name, if there is one
 */
export function converterOf(type: SomeRowType, number: number, stored: Field | undefined): CellConverter {
  const field = type.schema.fields[number]!;
  const columnType = type.columnTypes[number];
  const values = DataType.isDictionary(field.type) ? field.type.dictionary : field.type;
  const plain = cellValuesOf(field);
  const { present } = plain;
  const isStricter = stored !== undefined && (field.nullable ? !stored.nullable : false);
  const isSameType = stored === undefined || doesTypeFit(stored.type, field.type);

  const toStoredCell = (value: unknown, table: string): Cell => {
    const cell = plain.toCell(value);
    // The table's column holds the same values, but may refuse a null that the row type allows.
    if (cell === null ? isStricter : !isSameType && hasNull(cell))
      conformColumn(stored!, field, type.format.columns[number]!.write([value]), table);
    return cell;
  };
  const toValue = (cell: Cell): unknown => {
    const value = cell === null ? null : present.toValue(cell);
    if (value === null && !field.nullable && stored?.nullable === true) throw nullIn(field.name);
    return value === null || columnType === undefined ? value : columnType.fromStored(value);
  };
  const isPlain = columnType === undefined;
  let access: ColumnAccess = "get";
  if (isPlain && present === TEXT) access = "text";
  if (isPlain && isNumber(values)) access = "number";
  // The value of a list shares nothing with its cell, and a copy of a vector costs as much as the value.
  if (DataType.isList(values) || DataType.isFixedSizeList(values)) access = "borrow";
  const isTime = !isPlain && DataType.isTimestamp(values) && values.unit === TimeUnit.MILLISECOND;
  const toTime = (cell: Cell) => (typeof cell === "number" ? columnType!.fromStored(cell) : toValue(cell));
  let toCell = toStoredCell;
  // V8 inlines a call only if its site has always had the same function.
  if (!isPlain) toCell = (value, table) => toStoredCell(type.storedValue(number, value), table);
  else if (present === TEXT) toCell = (value, table) => TEXT.toCell(value) ?? toStoredCell(value, table);
  else if (present === INT32) toCell = (value, table) => INT32.toCell(value) ?? toStoredCell(value, table);
  else if (isSameType) toCell = (value, table) => present.toCell(value) ?? toStoredCell(value, table);
  const converter = {
    isInt32: isPlain && present === INT32,
    toCell,
    toValue: isTime ? toTime : toValue,
    access,
  };
  return isDecimalText(columnType) && isSameType
    ? withShortDecimals(converter, values as Decimal)
    : converter;
}

function hasNull(cell: Cell): boolean {
  return cell === null || (Array.isArray(cell) && cell.some(hasNull));
}

function withShortDecimals(general: CellConverter, { precision, scale }: Decimal): CellConverter {
  const toValue = (cell: Cell) =>
    (cell === null ? undefined : decimalOfCell(cell as string, scale)) ?? general.toValue(cell);
  return {
    isInt32: false,
    toCell: (value, table) => cellOfDecimal(value, precision, scale) ?? general.toCell(value, table),
    toValue,
    access: "get",
  };
}
