/**
 * Finds the value of a row in a column of each layout. A caller converts it. Unlike apache-arrow's accessors,
 * these functions need no vector and lose no digits. The row must not be null.
 */
import { type Data, type FixedSizeList, Type, type Union, UnionMode } from "apache-arrow";
import { INLINE_BYTES, VIEW_BYTES } from "./layout.ts";

/** The bytes of a row in a text or binary column of any layout. They are not copied. */
export function bytesAt(column: Data, row: number): Uint8Array {
  const { values, valueOffsets, stride } = column;
  const { typeId } = column.type;
  if (typeId === Type.FixedSizeBinary) return values.subarray(row * stride, (row + 1) * stride);
  if (typeId !== Type.Utf8View && typeId !== Type.BinaryView)
    return values.subarray(Number(valueOffsets[row]), Number(valueOffsets[row + 1]));
  const at = row * VIEW_BYTES;
  const view = new DataView(values.buffer, values.byteOffset + at, VIEW_BYTES);
  const size = view.getInt32(0, true);
  if (size <= INLINE_BYTES) return values.subarray(at + 4, at + 4 + size);
  const from = view.getInt32(12, true);
  return column.variadicBuffers[view.getInt32(8, true)]!.subarray(from, from + size);
}

/** The signed integer in little-endian words. */
export function integerOfWords(words: Uint32Array): bigint {
  const unsigned = words.reduceRight((sum, word) => (sum << 32n) | BigInt(word), 0n);
  return BigInt.asIntN(32 * words.length, unsigned);
}

/** The integer behind a decimal. */
export function decimalAt({ values, stride }: Data, row: number): bigint {
  return integerOfWords(values.subarray(row * stride, (row + 1) * stride));
}

/** The items of a list of any kind, or the entries of a map. @param read gets positions in the child */
export function itemsAt<T>(column: Data, row: number, read: (items: Data, at: number) => T): T[] {
  const { children, valueOffsets, type } = column;
  const size = type.typeId === Type.FixedSizeList ? (type as FixedSizeList).listSize : undefined;
  const from = size === undefined ? Number(valueOffsets[row]) : row * size;
  const list = new Array<T>(size ?? Number(valueOffsets[row + 1]) - from);
  for (let i = 0; i < list.length; i++) list[i] = read(children[0]!, from + i);
  return list;
}

/** The entry of a dictionary, which may have several chunks. Null if the index is beyond them. */
export function entryAt<T>(
  column: Data,
  row: number,
  read: (entries: Data, at: number, chunk: number) => T,
): T | null {
  const chunks = column.dictionary?.data ?? [];
  let at = Number(column.values[row]);
  for (let chunk = 0; chunk < chunks.length; at -= chunks[chunk++]!.length)
    if (at < chunks[chunk]!.length) return read(chunks[chunk]!, at, chunk);
  return null;
}

/** The member that a union holds in a row, which may be null itself. */
export function memberAt<T>(
  column: Data,
  row: number,
  read: (member: Data, at: number, child: number) => T,
): T {
  const { mode, typeIdToChildIndex } = column.type as Union;
  const child = typeIdToChildIndex[column.typeIds[row]]!;
  return read(column.children[child]!, mode === UnionMode.Dense ? column.valueOffsets[row] : row, child);
}
