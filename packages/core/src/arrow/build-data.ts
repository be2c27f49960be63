/** Makes a `Data` object of apache-arrow from the filled buffers of a column. */
import { Data, type DataType, type Vector } from "apache-arrow";

export type BufferArray =
  | Int8Array
  | Int16Array
  | Int32Array
  | Uint8Array
  | Uint16Array
  | Uint32Array
  | Float32Array
  | Float64Array
  | BigInt64Array
  | BigUint64Array;

export function newArray(type: DataType, length: number): BufferArray {
  return new (type.ArrayType as new (length: number) => BufferArray)(length);
}

export function asBytes(array: ArrayBufferView): Uint8Array {
  return new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
}

export interface Buffers {
  readonly values?: BufferArray;
  readonly bitmap?: Uint8Array | undefined;
  readonly offsets?: Int32Array | BigInt64Array;
  readonly typeIds?: Int8Array;
}

/** The parts of a column other than its buffers. */
interface Parts {
  readonly children?: Data[];
  readonly dictionary?: Vector;
  /** The bytes that views point to. */
  readonly viewed?: Uint8Array[];
}

export function build(
  type: DataType,
  length: number,
  nullCount: number,
  { offsets, values, bitmap, typeIds }: Buffers,
  { children = [], dictionary, viewed = [] }: Parts = {},
): Data {
  const buffers = { 0: offsets, 1: values, 2: bitmap, 3: typeIds };
  return new Data(type, 0, length, nullCount, buffers as never, children, dictionary, viewed);
}
