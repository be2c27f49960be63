/**
 * Converts between cells and JavaScript values, for every Arrow type. Together with `cell-types.ts`, which
 * converts between cells and columns, this defines which values a column accepts and returns.
 *
 * This file has nulls and the types with children, and `flat-values.ts` the others. A list is an array, a
 * struct an object and a map a `Map`. A dictionary and a union give the value that they hold.
 */
import { DataType, Field } from "apache-arrow";
import { isPresent } from "../arrow/build-column.ts";
import { asBytes } from "../arrow/build-data.ts";
import { bufferLayoutOf } from "../arrow/layout.ts";
import { KhonsuError } from "../errors.ts";
import { isDate, isMap } from "../value-kinds.ts";
import type { Cell } from "./cell.ts";
import { cellTypeOf, isNumeric } from "./cell-types.ts";
import { type Conversion, flatConversion, isNumber } from "./flat-values.ts";

/** The conversions of one column, or of a part of a nested value. Null is a value and a cell too. */
export interface CellValues {
  /** The conversion for values other than null, which a hot path can try first. */
  readonly present: Conversion;
  /** Undefined becomes null. @throws KhonsuError `KHONSU_INVALID_BATCH` if the field cannot hold the value */
  readonly toCell: (value: unknown) => Cell;
  readonly toValue: (cell: Cell) => unknown;
  /** Whether a value that `toValue` has returned gives the same cell again. */
  readonly isExact: (value: unknown) => boolean;
  /** The error of `toCell` for a value that it refuses at the top level. */
  readonly refusal: (value: unknown) => KhonsuError;
}

export interface CellValuesOptions {
  /** Gives a field, at any depth, other values than the usual ones. Undefined: it keeps those. */
  readonly readerOf?: (field: Field) => Conversion["toValue"] | undefined;
  /** Whether cells are used at once, so that they may share the bytes of a value. Default: false. */
  readonly borrows?: boolean;
}

export function cellValuesOf(field: Field, options: CellValuesOptions = {}): CellValues {
  const { name, type, nullable } = field;
  const usual = conversionOf(field, options);
  const own = options.readerOf?.(field);
  const present = own === undefined ? usual : { ...usual, toValue: own };
  const nullCell = nullable ? nullCellOf(type) : undefined;
  const refusal = (value: unknown): KhonsuError => {
    if (isPresent(value)) return unfitValue(name, `it holds ${present.holds}, not ${describe(value)}`);
    return unfitValue(name, `it is not nullable${value === null ? "" : ", and the value is missing"}`);
  };
  return {
    present,
    toCell: (value) => {
      const cell = isPresent(value) ? present.toCell(value) : nullCell;
      if (cell === undefined) throw refusal(value);
      return cell;
    },
    toValue: (cell) => (cell === null ? null : present.toValue(cell)),
    isExact: (value) => (value === null ? !DataType.isUnion(type) : (present.isExact?.(value) ?? true)),
    refusal,
  };
}

/** A union has no validity bitmap, so its null is a null of its first member. */
function nullCellOf(type: DataType): Cell {
  return DataType.isUnion(type) ? [0, nullCellOf(type.children[0]!.type)] : null;
}

export function unfitValue(column: string, why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_BATCH", `Cannot set the column ${JSON.stringify(column)}: ${why}`);
}

function describe(value: unknown): string {
  if (typeof value === "number") return `the number ${value}`;
  if (typeof value === "bigint") return `the bigint ${value}n`;
  if (isDate(value)) return "a Date (pass its getTime(), or declare the column with date())";
  return typeof value === "object" ? "this object" : `this ${typeof value}`;
}

/** The `toCell` of a type with children throws if a part of the value does not fit, and names that part. */
function conversionOf(field: Field, options: CellValuesOptions): Conversion {
  const { name, type } = field;
  if (DataType.isDictionary(type))
    return cellValuesOf(field.clone({ type: type.dictionary }), options).present;
  // The parts are taken as nullable, because their parent checks their nulls and has a clearer message.
  const parts = ((type.children ?? []) as Field[]).map((child) =>
    withNaNBits(
      child.type,
      cellValuesOf(new Field(`${name}.${child.name}`, child.type, true, child.metadata), options),
    ),
  );
  switch (bufferLayoutOf(type)) {
    case "struct":
      return structs(field, parts);
    case "list":
    case "fixed-size-list": {
      const list = lists(field, parts[0]!, options);
      return DataType.isMap(type) ? maps(field, list) : list;
    }
    case "sparse-union":
    case "dense-union":
      return unions(field, parts);
    default:
      return flatConversion(type);
  }
}

/** Within a nested cell, a NaN is given by its bits, as it is in the cell that is read from a column. */
function withNaNBits(type: DataType, values: CellValues): CellValues {
  if (!DataType.isFloat(DataType.isDictionary(type) ? type.dictionary : type)) return values;
  const cells = cellTypeOf(type);
  const toCell = (value: unknown): Cell => {
    const cell = values.toCell(value);
    return Number.isNaN(cell) ? cells.read(cells.build([cell]), 0) : cell;
  };
  return { ...values, toCell };
}

function structs(field: Field, parts: readonly CellValues[]): Conversion {
  const children: Field[] = field.type.children;
  const names = children.map(({ name }) => name);
  // A copy has all its properties from the start, even one with the name `__proto__`.
  const blank = Object.fromEntries(names.map((name) => [name, null]));
  return {
    holds: "objects",
    toCell: (value) => {
      if (typeof value !== "object" || value === null || Array.isArray(value)) return undefined;
      for (const name in value)
        if (!names.includes(name) && Object.hasOwn(value, name))
          throw unfitValue(field.name, `it has no field ${JSON.stringify(name)}`);
      return parts.map(({ toCell }, i) => {
        const part = (value as Record<string, unknown>)[names[i]!];
        if (!children[i]!.nullable && !isPresent(part))
          throw unfitValue(field.name, `its field ${JSON.stringify(names[i])} is not nullable`);
        return toCell(part);
      });
    },
    toValue: (cell) => {
      const struct: Record<string, unknown> = { ...blank };
      for (let i = 0; i < names.length; i++) struct[names[i]!] = parts[i]!.toValue((cell as Cell[])[i]!);
      return struct;
    },
    isExact: (value) =>
      parts.every(({ isExact }, i) => isExact((value as Record<string, unknown>)[names[i]!])),
  };
}

/** The cell of a list of numbers without a null is the bytes of those numbers. */
function lists({ name, type }: Field, items: CellValues, { borrows }: CellValuesOptions): Conversion {
  const item: Field = type.children[0];
  const size = DataType.isFixedSizeList(type) ? type.listSize : undefined;
  const itemCells = cellTypeOf(item.type);
  const takesBytes = !DataType.isBool(item.type) && isNumeric(itemCells);
  const Numbers: Float32ArrayConstructor | undefined = isNumber(item.type) ? item.type.ArrayType : undefined;
  return {
    holds: "arrays",
    toCell: (value) => {
      const isList = Array.isArray(value) || (ArrayBuffer.isView(value) && !(value instanceof DataView));
      if (!isList) return undefined;
      const list = value as ArrayLike<unknown>;
      if (list.length !== (size ?? list.length))
        throw unfitValue(name, `it holds ${size} items, not ${list.length}`);
      if (list.length === 0) return [];
      if (Numbers !== undefined && list instanceof Numbers)
        return asBytes(borrows ? list : new Numbers(list));
      if (Numbers !== undefined && allFit(list, items.present)) return asBytes(new Numbers(list as number[]));
      const cells = new Array<Cell>(list.length);
      for (let i = 0; i < cells.length; i++) {
        if (!item.nullable && !isPresent(list[i])) throw unfitValue(name, "its items are not nullable");
        cells[i] = items.toCell(list[i]);
      }
      return takesBytes && !cells.includes(null) ? asBytes(itemCells.build(cells).values) : cells;
    },
    toValue: (cell) => {
      if (!(cell instanceof Uint8Array)) return (cell as Cell[]).map(items.toValue);
      if (Numbers !== undefined) return numbersIn(cell, Numbers);
      return cellTypeOf(type).itemsOf!(cell).map(items.toValue);
    },
    isExact: (value) => (value as unknown[]).every(items.isExact),
  };
}

function allFit(list: ArrayLike<unknown>, { toCell }: Conversion): boolean {
  for (let i = 0; i < list.length; i++) if (toCell(list[i]) === undefined) return false;
  return true;
}

/** A borrowed cell may begin at any byte, which a typed array may not. */
const aligned = new Uint8Array(2 ** 14);

function numbersIn(cell: Uint8Array, Numbers: Float32ArrayConstructor): number[] {
  const bytes = cell.length <= aligned.length ? aligned : new Uint8Array(cell.length);
  bytes.set(cell);
  const numbers = new Numbers(bytes.buffer, 0, cell.length / Numbers.BYTES_PER_ELEMENT);
  // `Array.from` takes several times as long.
  const list = new Array<number>(numbers.length);
  for (let i = 0; i < list.length; i++) list[i] = numbers[i]!;
  return list;
}

/** @param entries the map as a list of structs, each with a key and a value */
function maps({ type }: Field, entries: Conversion): Conversion {
  const [key, value] = type.children[0].type.children.map(({ name }: Field) => name) as [string, string];
  return {
    holds: "instances of Map",
    toCell: (map) =>
      isMap(map)
        ? entries.toCell(Array.from(map, (entry) => ({ [key]: entry[0], [value]: entry[1] })))
        : undefined,
    toValue: (cell) =>
      new Map(
        (entries.toValue(cell) as Record<string, unknown>[]).map((entry) => [entry[key], entry[value]]),
      ),
    // A `Map` cannot hold a key twice.
    isExact: () => false,
  };
}

/** A value goes into the first member that can hold it. */
function unions({ name }: Field, members: readonly CellValues[]): Conversion {
  return {
    holds: "the values of its members",
    toCell: (value) => {
      if (!isPresent(value)) return undefined;
      for (const [position, member] of members.entries()) {
        try {
          return [position, member.toCell(value)];
        } catch {
          // The next member may hold the value.
        }
      }
      throw unfitValue(name, "no member of its union can hold the value");
    },
    toValue: (cell) => {
      const [position, held] = cell as [number, Cell];
      return members[position]!.toValue(held);
    },
    // The value does not reveal which member held it.
    isExact: () => false,
  };
}
