/** Reads scalars from Arrow columns, and builds columns of them. */
import { buildColumn } from "@khonsu/files/values";
import {
  Binary,
  BinaryView,
  type Data,
  DataType,
  Field,
  makeData,
  Precision,
  Utf8,
  Vector,
} from "apache-arrow";
import { isBytes, isText, type Scalar, timeOf, timeScalar, valueTypeOf } from "./scalar.ts";

/** Undefined for a value that only the engine handles, such as a list or NaN. */
export function scalarAt(data: Data, row: number): Scalar | null | undefined {
  const { type, values } = data;
  if (DataType.isUnion(type)) return undefined;
  if (DataType.isNull(type) || (data.nullCount !== 0 && !data.getValid(row))) return null;
  if (DataType.isDictionary(type)) {
    let index = Number(values[row]);
    for (const part of data.dictionary!.data) {
      if (index < part.length) return scalarAt(part, index);
      index -= part.length;
    }
    return undefined;
  }
  if (DataType.isInt(type)) return { kind: "integer", value: BigInt(values[row]) };
  if (DataType.isFloat(type)) {
    const isPlain = type.precision !== Precision.HALF && !Number.isNaN(values[row]);
    return isPlain ? { kind: "float", value: values[row] } : undefined;
  }
  if (DataType.isBool(type)) {
    const bit = data.offset + row;
    return { kind: "boolean", value: (values[bit >> 3] & (1 << (bit & 7))) !== 0 };
  }
  if (isText(type) || isBytes(type)) return stringAt(data, row);
  if (DataType.isDecimal(type)) {
    const words: Uint32Array = values.subarray(row * data.stride, (row + 1) * data.stride);
    const bits = words.reduceRight((sum, word) => (sum << 32n) | BigInt(word), 0n);
    const { precision, scale, bitWidth } = type;
    const value = BigInt.asIntN(bitWidth, bits);
    return scale < 0 ? undefined : { kind: "decimal", value, scale, digits: precision - scale };
  }
  const time = timeOf(type);
  return time && timeScalar(BigInt(values[row]) * time.nanos, time.type);
}

function stringAt(data: Data, row: number): Scalar | undefined {
  const { type, values, valueOffsets } = data;
  const isView = DataType.isUtf8View(type) || DataType.isBinaryView(type);
  const bytes: Uint8Array =
    isView || DataType.isFixedSizeBinary(type)
      ? new Vector([isView ? data.clone(new BinaryView()) : data]).get(row)
      : values.subarray(Number(valueOffsets[row]), Number(valueOffsets[row + 1]));
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isBytes(type)) return { kind: "bytes", value: buffer.toString("latin1") };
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
    const plain = scalars.map((scalar) => {
      const value = scalar && (scalar.value as string);
      return value === null || isText(type) ? value : Buffer.from(value, "latin1").toString("base64");
    });
    return buildColumn(new Field("", isText(type) ? new Utf8() : new Binary(), true), plain);
  }
  const { length } = scalars;
  const nullCount = scalars.filter((scalar) => scalar === null).length;
  if (nullCount === length) return buildColumn(new Field("", type, true), Array(length).fill(null));
  const nullBitmap = nullCount === 0 ? null : bitsOf(scalars.map((scalar) => scalar !== null));
  return makeData({ type, length, nullCount, nullBitmap, data: valuesOf(type, scalars) } as never);
}

function valuesOf(type: DataType, scalars: readonly (Scalar | null)[]): ArrayBufferView {
  if (DataType.isBool(type)) return bitsOf(scalars.map((scalar) => scalar?.value === true));
  const stride = DataType.isDecimal(type) ? type.bitWidth / 32 : 1;
  const values = new type.ArrayType(scalars.length * stride);
  const isBig = values instanceof BigInt64Array || values instanceof BigUint64Array;
  for (const [row, scalar] of scalars.entries()) {
    if (scalar?.kind === "decimal") {
      for (let word = 0; word < stride; word++)
        values[row * stride + word] = Number(BigInt.asUintN(32, scalar.value >> BigInt(32 * word)));
    } else if (scalar !== null) {
      const value = scalar.kind === "time" ? scalar.value / timeOf(type)!.nanos : scalar.value;
      (values as unknown[])[row] = isBig ? value : Number(value);
    }
  }
  return values;
}

function bitsOf(bits: readonly boolean[]): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(bits.length / 8));
  for (const [i, isSet] of bits.entries()) if (isSet) bytes[i >> 3]! |= 1 << (i & 7);
  return bytes;
}
