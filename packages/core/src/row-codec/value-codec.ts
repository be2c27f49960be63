/**
 * The interface for writing and reading the values of one column type, and its implementations for booleans
 * and numbers.
 */

import { type Data, type DataType, type Float, Precision } from "apache-arrow";
import { isBitSet } from "../arrow/bitmap.ts";
import { bitsOf } from "../arrow/build-column.ts";
import { KhonsuError } from "../errors.ts";

/** Writes the values of a type into zeroed buffers, and reads non-null values. */
export interface ValueCodec {
  /** A description of the accepted values, for error messages. */
  readonly name: string;
  accepts(value: unknown): boolean;
  /** The value that `read` would return after writing. Bytes are copied. */
  keep(value: unknown): unknown;
  /** The offsets, if the layout has any, and the values. Nulls are passed as undefined. */
  fill(values: readonly unknown[]): readonly [offsets: unknown, values: unknown];
  read(column: Data, row: number): unknown;
  /** Whether writing a value that was read reproduces the same bits. Default: it always does. */
  isExact?(value: unknown): boolean;
}

const itself = (value: unknown): unknown => value;

export const bits: ValueCodec = {
  name: "booleans",
  accepts: (value) => typeof value === "boolean",
  keep: itself,
  fill: (values) => [undefined, bitsOf(values, (value) => value === true)],
  read: (column, row) => isBitSet(column.values, column.offset + row),
};

interface Elements {
  [index: number]: unknown;
}

const readElement = (column: Data, row: number): unknown => column.values[row];

/** An array of the type's class with the values, zero for those that are undefined. */
function fixed(type: DataType, values: readonly unknown[], zero: unknown): readonly [undefined, Elements] {
  const array: Elements = new type.ArrayType(values.length);
  for (let row = 0; row < values.length; row++) array[row] = values[row] ?? zero;
  return [undefined, array];
}

export function integers(type: DataType, bitWidth: number, isSigned: boolean): ValueCodec {
  const low = isSigned ? -(2 ** (bitWidth - 1)) : 0;
  const high = isSigned ? 2 ** (bitWidth - 1) - 1 : 2 ** bitWidth - 1;
  const name = `whole numbers of ${bitWidth} bits${isSigned ? "" : ", not negative"}`;
  if (bitWidth === 64) {
    const clamp = isSigned ? BigInt.asIntN : BigInt.asUintN;
    const accepts = (value: unknown) => typeof value === "bigint" && clamp(64, value) === value;
    return {
      name: `${name} as bigints, such as 1n`,
      accepts,
      keep: itself,
      fill: (values) => fixed(type, values, 0n),
      read: readElement,
    };
  }
  const accepts = (value: unknown) =>
    Number.isInteger(value) && (value as number) >= low && (value as number) <= high;
  // An integer has no negative zero.
  const keep = (value: unknown) => (value as number) + 0;
  return { name, accepts, keep, fill: (values) => fixed(type, values, 0), read: readElement };
}

export function floats(type: Float): ValueCodec {
  const accepts = (value: unknown) => typeof value === "number";
  const keep =
    type.precision === Precision.SINGLE ? (value: unknown) => Math.fround(value as number) : itself;
  const fill = (values: readonly unknown[]) => fixed(type, values, 0);
  // JavaScript does not keep the payload of a NaN.
  return {
    name: "numbers",
    accepts,
    keep,
    fill,
    read: readElement,
    isExact: (value) => !Number.isNaN(value),
  };
}

/** Timestamps in milliseconds, without the vectors that `general` makes for each value. */
export function milliseconds(general: ValueCodec): ValueCodec {
  return {
    ...general,
    keep: (value) => (Number.isSafeInteger(value) ? (value as number) + 0 : general.keep(value)),
    fill: (values) => [undefined, BigInt64Array.from(values, (value) => BigInt((value as number) ?? 0))],
    read: (column, row) => {
      const value = Number(column.values[row]);
      return Number.isSafeInteger(value) ? value : general.read(column, row);
    },
  };
}

export interface ColumnCodec {
  /** Whether the size of its values differs from row to row. */
  readonly isVariable: boolean;
  /**
   * The value that `read` would return after writing.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the column cannot hold the value
   */
  keep(value: unknown): unknown;
  /** The column that holds `values`; null or undefined is null. */
  write(values: readonly unknown[]): Data;
  /** The value of a row, or null. */
  read(column: Data, row: number): unknown;
  /** Whether writing a value that was read reproduces the same bits. */
  isExact(value: unknown): boolean;
}

export function unfitValue(column: string, why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_BATCH", `Cannot set the column ${JSON.stringify(column)}: ${why}`);
}

/** A flat codec returns views of the column, which a caller must not be able to change. */
export function owned(value: unknown): unknown {
  // `Buffer.prototype.slice` does not copy.
  return ArrayBuffer.isView(value) ? Uint8Array.prototype.slice.call(value) : value;
}
