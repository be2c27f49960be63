/**
 * Column types for `rowType` whose values are ordinary JavaScript values, and the TypeScript types of rows.
 */

import {
  type DataType,
  Decimal,
  type Dictionary,
  Field,
  FixedSizeList,
  Float32,
  type LargeList,
  List,
  type Map_,
  Struct,
  TimestampMillisecond,
} from "apache-arrow";
import { integerOfWords } from "../arrow/read-column.ts";
import { KhonsuError } from "../errors.ts";
import { isDate } from "../value-kinds.ts";
import type { DefaultOptions } from "./rules.ts";

/** An Arrow type whose values a row holds as `T`. */
export interface ColumnType<T = unknown> {
  readonly arrowType: DataType;
  /**
   * Converts to the plain value of `arrowType`. Throws a `TypeError` that describes the values the column
   * accepts.
   */
  toStored(value: T): unknown;
  fromStored(value: unknown): T;
}

/** A column that may hold null. */
export interface OptionalColumn<T extends DataType | ColumnType = DataType> {
  readonly optional: T;
}

/** A column that a new row may omit. */
export interface WithDefault<
  T extends DataType | ColumnType | OptionalColumn<DataType | ColumnType> =
    | DataType
    | ColumnType
    | OptionalColumn<DataType | ColumnType>,
> {
  readonly defaulted: T;
  readonly by: DefaultOptions;
}

export type Column = DataType | ColumnType | OptionalColumn<DataType | ColumnType> | WithDefault;

export type Columns = Readonly<Record<string, Column>>;

/** The type of a column's value in a row. */
export type ValueOf<C> =
  C extends OptionalColumn<infer T>
    ? ValueOf<T> | null
    : C extends ColumnType<infer T>
      ? T
      : C extends DataType
        ? PlainValue<C>
        : C extends WithDefault<infer T>
          ? ValueOf<T>
          : never;

/** The names of the columns that have a default. */
export type DefaultedOf<C> = { [N in keyof C]: C[N] extends WithDefault ? N : never }[keyof C] & string;

/** The value of a bare Arrow type. Arrow's types do not express whether children are nullable. */
export type PlainValue<T extends DataType> = 0 extends 1 & T["TValue"]
  ? T["TValue"]
  : T extends Dictionary<infer V>
    ? PlainValue<V>
    : T extends List<infer I> | LargeList<infer I> | FixedSizeList<infer I>
      ? (PlainValue<I> | null)[]
      : T extends Map_<infer K, infer V>
        ? Map<PlainValue<K>, PlainValue<V> | null>
        : T extends Struct<infer F>
          ? { [N in keyof F]: PlainValue<F[N]> | null }
          : T["TValue"];

/** Marks a column of `rowType`, an item of `list` or a field of `struct` that may hold null. */
export function optional<T extends DataType | ColumnType>(type: T): OptionalColumn<T> {
  return { optional: type };
}

/** A `Date`, stored as a timestamp in milliseconds. */
export function date(): ColumnType<Date> {
  return {
    arrowType: new TimestampMillisecond(),
    toStored: (value) => {
      if (isDate(value) && !Number.isNaN(value.getTime())) return value.getTime();
      throw new TypeError("it holds valid instances of Date");
    },
    fromStored: (value) => new Date(value as number),
  };
}

const DECIMAL_DIGITS_MAX = 38;

/**
 * An exact decimal number as a string, such as "10.50". A value with too many digits is rejected.
 *
 * @param precision the total number of digits, from 1 to 38
 * @param scale the number of digits after the decimal point
 */
export function decimal(precision: number, scale = 0): ColumnType<string> {
  const isWhole = Number.isInteger(precision) && Number.isInteger(scale);
  if (!isWhole || precision < 1 || precision > DECIMAL_DIGITS_MAX || scale < 0 || scale > precision) {
    const why = `precision must be from 1 to ${DECIMAL_DIGITS_MAX}, and scale from 0 to the precision`;
    throw new KhonsuError("KHONSU_INVALID_OPTION", `Cannot make decimal(${precision}, ${scale}): ${why}`);
  }
  const type: ColumnType<string> = {
    arrowType: new Decimal(scale, precision, 128),
    toStored: (value) => {
      const parts = typeof value === "string" ? /^([+-]?)(?=\.?\d)0*(\d*)(?:\.(\d*))?$/.exec(value) : null;
      const [, sign = "", whole = "", fraction = ""] = parts ?? [];
      if (parts === null || whole.length > precision - scale || /[1-9]/.test(fraction.slice(scale))) {
        const digits = `${precision - scale} digits before the point and ${scale} after it`;
        throw new TypeError(`it holds decimal numbers as strings, with up to ${digits}`);
      }
      const units = BigInt(`${sign}0${whole}${fraction.slice(0, scale).padEnd(scale, "0")}`);
      return new Uint32Array(BigInt64Array.of(units, units >> 64n).buffer);
    },
    fromStored: (value) => decimalOfUnits(integerOfWords(value as Uint32Array), scale),
  };
  // It is not enumerable, because a copy of the type may have other conversions.
  return Object.defineProperty(type, DECIMAL_TEXT, { value: true });
}

/** The text of a decimal, from its value without the point. @internal */
export function decimalOfUnits(units: bigint, scale: number): string {
  const digits = String(units < 0n ? -units : units).padStart(scale + 1, "0");
  const point = digits.length - scale;
  return `${units < 0n ? "-" : ""}${digits.slice(0, point)}${scale > 0 ? "." : ""}${digits.slice(point)}`;
}

/** An app may have its own copy of this package. */
const DECIMAL_TEXT = Symbol.for("khonsu.decimalText");

/** Whether it is a result of `decimal`, whose conversions the engine can shorten. @internal */
export function isDecimalText(type: ColumnType | undefined): boolean {
  return type !== undefined && Object.hasOwn(type, DECIMAL_TEXT);
}

/** An array of any length. */
export function list<const C extends Column>(item: C): ColumnType<ValueOf<C>[]> {
  const { field, type } = describeColumn("item", item);
  return {
    arrowType: new List(field),
    toStored: (value) => (Array.isArray(value) ? value.map((each) => toStored(type, each)) : value),
    fromStored: (value) => (value as unknown[]).map((each) => fromStored(type, each) as ValueOf<C>),
  };
}

/** An object with these fields. */
export function struct<const C extends Columns>(
  fields: C,
): ColumnType<{ -readonly [N in keyof C]: ValueOf<C[N]> }> {
  const described = Object.entries(fields).map(([name, column]) => describeColumn(name, column));
  const convert = (value: unknown, each: typeof toStored) => {
    if (typeof value !== "object" || Array.isArray(value)) return value;
    const copy: Record<string, unknown> = { ...value };
    for (const { field, type } of described) copy[field.name] = each(type, copy[field.name]);
    return copy;
  };
  return {
    arrowType: new Struct(described.map(({ field }) => field)),
    toStored: (value) => convert(value, toStored),
    fromStored: (value) => convert(value, fromStored) as never,
  };
}

/** A `Float32Array` of this length, such as an embedding. */
export function vector(length: number): ColumnType<Float32Array> {
  if (!Number.isInteger(length) || length < 1) {
    throw new KhonsuError(
      "KHONSU_INVALID_OPTION",
      `The length of a vector must be a positive integer: ${length}`,
    );
  }
  return {
    arrowType: new FixedSizeList(length, new Field("item", new Float32(), false)),
    toStored: (value) => value,
    fromStored: (value) => {
      // `Float32Array.from` with a callback takes ten times as long.
      const items = value as (number | null)[];
      const array = new Float32Array(items.length);
      for (let i = 0; i < items.length; i++) array[i] = items[i] ?? Number.NaN;
      return array;
    },
  };
}

/** The Arrow field of a column, and its conversions unless it is a bare Arrow type. */
export function describeColumn(
  name: string,
  column: Column,
): { readonly field: Field; readonly type: ColumnType | undefined } {
  if ("defaulted" in column) return describeColumn(name, column.defaulted);
  const isOptional = "optional" in column;
  const inner = isOptional ? column.optional : column;
  const type = "arrowType" in inner ? inner : undefined;
  return { field: new Field(name, type?.arrowType ?? (inner as DataType), isOptional), type };
}

export function toStored(type: ColumnType | undefined, value: unknown): unknown {
  return type === undefined || value === null || value === undefined ? value : type.toStored(value);
}

export function fromStored(type: ColumnType | undefined, value: unknown): unknown {
  return type === undefined || value === null ? value : type.fromStored(value);
}
