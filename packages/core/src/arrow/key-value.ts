/**
 * Turns scalar Arrow values into JavaScript primitives that a `Map` can compare, for the key column of an
 * upsert and for the values of dictionaries. Two values of one type are equal if and only if a `Map` finds
 * their primitives equal. So NaN equals NaN, and 0 equals -0.
 */

import { type Data, type DataType, type Dictionary, Precision, Type, type Vector } from "apache-arrow";
import { uint16ToFloat64 } from "apache-arrow/util/math";
import { isBitSet } from "./bitmap.ts";
import { bufferLayoutOf } from "./layout.ts";
import { memoize } from "./memoize.ts";
import { bytesAt } from "./read-column.ts";
import { shortText } from "./short-text.ts";
import { typeText } from "./type-text.ts";

/**
 * Integers are numbers where they are safe, bigints otherwise; bytes are strings of one character per byte.
 */
export type KeyValue = number | bigint | string | boolean;

export function isSameKey(a: KeyValue | null | undefined, b: KeyValue): boolean {
  return a === b || (Number.isNaN(b) && Number.isNaN(a));
}

/** The value of a row, or null if the row is null. */
export type KeyReader = (row: number) => KeyValue | null;

/** Whether values of the type can be compared: all scalars, and dictionaries of scalars. */
export function isKeyType(type: DataType): boolean {
  switch (bufferLayoutOf(type)) {
    case "null":
    case "bits":
    case "fixed":
    case "bytes":
    case "view":
      return true;
    case "dictionary":
      return isKeyType((type as Dictionary).dictionary);
    default:
      return false;
  }
}

/** A reader over one column. Invariant: `isKeyType(data.type)`. */
export function keyReader(data: Data): KeyReader {
  const value = valueReader(data);
  if (data.nullCount <= 0) return value;
  const nullBitmap = (data.nullBitmap as Uint8Array | undefined) ?? new Uint8Array(0);
  const { offset } = data;
  return (row) => (isBitSet(nullBitmap, offset + row) ? value(row) : null);
}

function valueReader(data: Data): KeyReader {
  switch (bufferLayoutOf(data.type)) {
    case "null":
      return () => null;
    case "bits":
      return (row) => isBitSet(data.values, data.offset + row);
    case "fixed":
      return fixedReader(data);
    case "bytes":
      return (row) =>
        bytesKey(data.values, Number(data.valueOffsets[row]), Number(data.valueOffsets[row + 1]));
    case "view":
      return (row) => {
        const bytes = bytesAt(data, row);
        return bytesKey(bytes, 0, bytes.length);
      };
    case "dictionary": {
      const keys = dictionaryKeys(data.dictionary!);
      return (row) => keys[Number(data.values[row])] ?? null;
    }
    default:
      throw new Error(`No equality for ${typeText(data.type)}`);
  }
}

function fixedReader({ type, values, stride }: Data): KeyReader {
  if (type.typeId === Type.Float) {
    const half = (type as DataType & { precision: Precision }).precision === Precision.HALF;
    return half ? (row) => uint16ToFloat64(values[row]) : (row) => values[row];
  }
  if (stride === 1 && type.typeId !== Type.FixedSizeBinary && type.typeId !== Type.Decimal) {
    return values instanceof BigInt64Array || values instanceof BigUint64Array
      ? (row) => integerKey(values[row]!)
      : (row) => values[row];
  }
  const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
  const width = stride * values.BYTES_PER_ELEMENT;
  return (row) => bytesKey(bytes, row * width, (row + 1) * width);
}

export function integerKey(value: bigint): KeyValue {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

const CHARACTERS_A_CALL_MAX = 8192;
/** An array for each short length. Passing it as arguments is much faster than passing a view of bytes. */
const shortCodes = Array.from({ length: 65 }, (_, length) => Array.from({ length }, () => 0));

export function bytesKey(bytes: Uint8Array, from: number, to: number): string {
  return shortText(bytes, from, to - from, 256) ?? longerKey(bytes, from, to);
}

function longerKey(bytes: Uint8Array, from: number, to: number): string {
  if (to - from < shortCodes.length) {
    const codes = shortCodes[to - from]!;
    for (let i = 0; i < codes.length; i++) codes[i] = bytes[from + i]!;
    return String.fromCharCode.apply(null, codes);
  }
  let key = "";
  for (let at = from; at < to; at += CHARACTERS_A_CALL_MAX) {
    const codes = bytes.subarray(at, Math.min(at + CHARACTERS_A_CALL_MAX, to));
    key += String.fromCharCode.apply(null, codes as unknown as number[]);
  }
  return key;
}

/** The keys of a dictionary's values by index; read once and cached. Invariant: its type is a key type. */
export const dictionaryKeys: (dictionary: Vector) => readonly (KeyValue | null)[] = memoize(({ data }) =>
  data.flatMap((piece) => {
    const read = keyReader(piece);
    return Array.from({ length: piece.length }, (_, row) => read(row));
  }),
);
