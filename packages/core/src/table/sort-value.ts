/**
 * The values of indexed columns as primitives that compare in DuckDB's ascending order (TB-10): text by its
 * UTF-8 bytes, -0 equal to 0, NaN above all numbers, and null last.
 */
import { type Data, DataType } from "apache-arrow";
import { isNullAt } from "../arrow/bitmap.ts";
import { integerKey, type KeyValue, keyReader } from "../arrow/key-value.ts";
import { decimalAt, entryAt } from "../arrow/read-column.ts";

/** Like `KeyValue`, except that a decimal is its unscaled integer. @internal */
export type SortValue = KeyValue | null;

export function compareValues(a: SortValue, b: SortValue): number {
  if (a === b) return 0;
  if (a === null) return 1;
  if (b === null) return -1;
  if (a < b) return -1;
  if (a > b) return 1;
  return Number(Number.isNaN(a)) - Number(Number.isNaN(b));
}

/** Compares the common prefix of two lists. */
export function comparePrefixes(a: readonly SortValue[], b: readonly SortValue[]): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    const order = compareValues(a[i]!, b[i]!);
    if (order !== 0) return order;
  }
  return 0;
}

export function sortValueAt(column: Data, row: number): SortValue {
  const { type } = column;
  if (DataType.isNull(type) || isNullAt(column, row)) return null;
  if (DataType.isDictionary(type)) return entryAt(column, row, sortValueAt);
  return DataType.isDecimal(type) ? integerKey(decimalAt(column, row)) : keyReader(column)(row);
}

const bits = new DataView(new ArrayBuffer(8));

/** Encodes a value as a string that sorts like the value. No result is a prefix of another. */
export function orderedText(value: SortValue): string {
  if (value === null) return "\u0003";
  if (typeof value === "string") return `\u0001${value.replaceAll("\u0000", "\u0000\u0100")}\u0000\u0000`;
  const number = Number(value);
  if (Number.isNaN(number)) return "\u0002";
  bits.setFloat64(0, number + 0);
  const mask = number < 0 ? 0xffff : 0;
  const words = [0, 2, 4, 6].map((at) => bits.getUint16(at) ^ (at === 0 ? mask | 0x8000 : mask));
  // Large integers that round to the same number differ in their remainder.
  const rest = typeof value === "bigint" ? value - BigInt(number) : 0n;
  const suffix =
    rest === 0n ? "1" : `${rest < 0n ? 0 : 2}${BigInt.asUintN(256, rest).toString(16).padStart(64, "0")}`;
  return `\u0001${String.fromCharCode(...words)}${suffix}`;
}
