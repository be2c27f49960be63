/** Reads scalars from Arrow columns, and builds columns of them. */

import { Binary, type Data, DataType, Precision, Utf8 } from "@khonsu/core/apache-arrow";
import {
  type BufferArray,
  bitsOf,
  bytesAt,
  bytesColumn,
  decimalAt,
  entryAt,
  fixedColumn,
  isBitSet,
  nullColumn,
  setDecimal,
} from "@khonsu/core/internal";
import { isBytes, isText, type Scalar, timeOf, timeScalar, valueTypeOf } from "./scalar.ts";

/** Undefined for a value that only the engine handles, such as a list or NaN. */
export function scalarAt(data: Data, row: number): Scalar | null | undefined {
  const { type, values } = data;
  if (DataType.isUnion(type)) return undefined;
  if (DataType.isNull(type) || (data.nullCount !== 0 && !data.getValid(row))) return null;
  if (DataType.isDictionary(type)) return entryAt(data, row, scalarAt);
  if (DataType.isInt(type)) return { kind: "integer", value: BigInt(values[row]) };
  if (DataType.isFloat(type)) {
    const isPlain = type.precision !== Precision.HALF && !Number.isNaN(values[row]);
    return isPlain ? { kind: "float", value: values[row] } : undefined;
  }
  if (DataType.isBool(type)) return { kind: "boolean", value: isBitSet(values, data.offset + row) };
  if (isText(type) || isBytes(type)) return stringAt(data, row);
  if (DataType.isDecimal(type)) {
    const { precision, scale } = type;
    const value = decimalAt(data, row);
    return scale < 0 ? undefined : { kind: "decimal", value, scale, digits: precision - scale };
  }
  const time = timeOf(type);
  return time && timeScalar(BigInt(values[row]) * time.nanos, time.type);
}

function stringAt(data: Data, row: number): Scalar | undefined {
  const bytes = bytesAt(data, row);
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isBytes(data.type)) return { kind: "bytes", value: buffer.toString("latin1") };
  const value = buffer.toString();
  // The character may have replaced bytes that are not UTF-8.
  return value.includes("\ufffd") ? undefined : { kind: "text", value };
}

/**
 * A column with these values. Text and bytes have the plain encoding, whatever that of `stored` is.
 *
 * @param scalars in the type `stored`, as `scalarAt` or `converted` gives them
 */
export function columnOf(stored: DataType, scalars: readonly (Scalar | null)[]): Data {
  const type = valueTypeOf(stored);
  if (isText(type) || isBytes(type)) {
    const encoding = isText(type) ? "utf8" : "latin1";
    const pieces = scalars.map((scalar) => scalar && Buffer.from(scalar.value as string, encoding));
    return bytesColumn(isText(type) ? new Utf8() : new Binary(), pieces);
  }
  if (scalars.every((scalar) => scalar === null)) return nullColumn(type, scalars.length);
  return fixedColumn(type, scalars, valuesOf(type, scalars));
}

function valuesOf(type: DataType, scalars: readonly (Scalar | null)[]): BufferArray {
  if (DataType.isBool(type)) return bitsOf(scalars, (scalar) => scalar?.value === true);
  const stride = DataType.isDecimal(type) ? type.bitWidth / 32 : 1;
  const values = new type.ArrayType(scalars.length * stride);
  const isBig = values instanceof BigInt64Array || values instanceof BigUint64Array;
  for (const [row, scalar] of scalars.entries()) {
    if (scalar?.kind === "decimal") {
      setDecimal(values, stride, row, scalar.value);
    } else if (scalar !== null) {
      const value = scalar.kind === "time" ? scalar.value / timeOf(type)!.nanos : scalar.value;
      (values as unknown[])[row] = isBig ? value : Number(value);
    }
  }
  return values;
}
