/** Compares values of any type, for the entries of dictionaries. Floats are equal only in all bits. */
import { type Data, DataType, type Union, type Vector } from "apache-arrow";
import { bytesKey, isKeyType, type KeyReader, type KeyValue, keyReader } from "./key-value.ts";
import { bufferLayoutOf, strideOf } from "./layout.ts";

/** A primitive that is equal for equal values of one type. @internal */
export type Identity = KeyValue | null;

/** Reads the identity of a dictionary's value by its index. */
export function dictionaryIdentities(dictionary: Vector): KeyReader {
  const readers: KeyReader[] = [];
  return (index) => {
    let [piece, row] = [0, index];
    while (row >= dictionary.data[piece]!.length) row -= dictionary.data[piece++]!.length;
    readers[piece] ??= identityReader(dictionary.data[piece]!);
    return readers[piece]!(row);
  };
}

/** @internal */
export function identityReader(data: Data): KeyReader {
  const { type } = data;
  if (DataType.isDictionary(type)) {
    const identityAt = dictionaryIdentities(data.dictionary!);
    return (row) => (data.getValid(row) ? identityAt(Number(data.values[row])) : null);
  }
  if (isKeyType(type)) {
    const keyAt = keyReader(data);
    if (!DataType.isFloat(type)) return keyAt;
    return (row) => {
      const key = keyAt(row);
      if (!Number.isNaN(key) && !Object.is(key, -0)) return key;
      const { buffer, byteOffset, BYTES_PER_ELEMENT: width } = data.values;
      return bytesKey(new Uint8Array(buffer, byteOffset + row * width, width), 0, width);
    };
  }
  const children = data.children.map(identityReader);
  const layout = bufferLayoutOf(type);
  if (layout === "sparse-union" || layout === "dense-union") {
    return (row) => {
      const child = (type as Union).typeIdToChildIndex[data.typeIds[row]!]!;
      return joined([child, children[child]!(layout === "dense-union" ? data.valueOffsets[row] : row)]);
    };
  }
  const startOf = (row: number): number =>
    layout === "list" ? Number(data.valueOffsets[row]) : row * strideOf(type, data);
  return (row) => {
    if (!data.getValid(row)) return null;
    if (layout === "struct") return joined(children.map((child) => child(row)));
    const start = startOf(row);
    return joined(Array.from({ length: startOf(row + 1) - start }, (_, i) => children[0]!(start + i)));
  };
}

/** Strings get their length as a prefix, so that no two lists produce the same string. */
function joined(parts: readonly Identity[]): string {
  return parts.map((part) => (typeof part === "string" ? `${part.length}"${part}` : String(part))).join();
}
