/**
 * Copies JavaScript values into the buffers of a flat column and back, without making cells. Small records
 * and bulk loads consist mostly of these types. The results are those of `cells/flat-values.ts`.
 */
import { type Data, DataType, Precision, TimeUnit } from "apache-arrow";
import { isBitSet } from "../arrow/bitmap.ts";
import { bitsOf, joinBytes } from "../arrow/build-column.ts";
import { bufferLayoutOf } from "../arrow/layout.ts";
import { bytesAt } from "../arrow/read-column.ts";
import { shortText } from "../arrow/short-text.ts";
import { type Conversion, TEXT } from "../cells/flat-values.ts";
import { isUint8Array } from "../value-kinds.ts";

/** The functions for values other than null. */
export interface FlatLoops {
  accepts(value: unknown): boolean;
  /** The value that `read` would return after writing, with bytes copied. Undefined if it does not fit. */
  keep(value: unknown): unknown;
  /** The offsets, if the layout has any, and the values. Nulls are passed as undefined. */
  fill(values: readonly unknown[]): readonly [offsets: unknown, values: unknown];
  read(column: Data, row: number): unknown;
}

const encoder = new TextEncoder();
/** A byte order mark at the beginning of a value is part of it. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Undefined for a type that goes by way of cells. */
export function flatLoopsOf(type: DataType, conversion: Conversion): FlatLoops | undefined {
  if (bufferLayoutOf(type) === "bytes") return conversion === TEXT ? textLoops(type) : binaryLoops(type);
  const copies = fixedCopies(type);
  if (copies === undefined) return undefined;
  const { toCell, toValue } = conversion;
  const keep = (value: unknown): unknown => {
    const cell = toCell(value);
    return cell === undefined ? undefined : toValue(cell);
  };
  return { accepts: (value) => toCell(value) !== undefined, keep, ...copies };
}

function fixedCopies(type: DataType): Pick<FlatLoops, "fill" | "read"> | undefined {
  if (DataType.isBool(type)) {
    return {
      fill: (values) => [undefined, bitsOf(values, (value) => value === true)],
      read: (column, row) => isBitSet(column.values, column.offset + row),
    };
  }
  if (DataType.isTimestamp(type) && type.unit === TimeUnit.MILLISECOND) {
    return {
      fill: (values) => [undefined, BigInt64Array.from(values, (value) => BigInt((value as number) ?? 0))],
      read: (column, row) => Number(column.values[row]),
    };
  }
  const isElement = DataType.isInt(type) || (DataType.isFloat(type) && type.precision !== Precision.HALF);
  if (!isElement) return undefined;
  const zero = DataType.isInt(type) && type.bitWidth === 64 ? 0n : 0;
  return {
    fill: (values) => {
      const array: { [index: number]: unknown } = new type.ArrayType(values.length);
      for (let row = 0; row < values.length; row++) array[row] = values[row] ?? zero;
      return [undefined, array];
    },
    read: (column, row) => column.values[row],
  };
}

function textLoops(type: DataType): FlatLoops {
  const accepts = (value: unknown): boolean => typeof value === "string" && value.isWellFormed();
  const bytesOf = (value: unknown): Uint8Array | undefined =>
    typeof value === "string" ? utf8(value) : undefined;
  return {
    accepts,
    keep: (value) => (accepts(value) ? value : undefined),
    fill: (values) => joinBytes(type, values.map(bytesOf), true),
    read: textAt,
  };
}

function binaryLoops(type: DataType): FlatLoops {
  return {
    accepts: isUint8Array,
    keep: (value) => (isUint8Array(value) ? new Uint8Array(value) : undefined),
    fill: (values) => joinBytes(type, values as (Uint8Array | undefined)[]),
    read: bytesAt,
  };
}

function textAt(column: Data, row: number): string {
  const from = Number(column.valueOffsets[row]);
  const length = Number(column.valueOffsets[row + 1]) - from;
  return shortText(column.values, from, length, 128) ?? decoder.decode(bytesAt(column, row));
}

/** Up to this length a loop over the characters is faster than the platform's encoder. */
const LOOP_MAX = 48;

function utf8(text: string): Uint8Array {
  if (text.length > LOOP_MAX) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit > 0x7f) return encoder.encode(text);
    bytes[i] = unit;
  }
  return bytes;
}
