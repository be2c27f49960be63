/**
 * Builds a column of each layout from its rows. A caller converts and checks the values: those of a row type,
 * of a file or of SQL. A row is null where its value is null or undefined.
 */
import {
  type Data,
  type DataType,
  type Dictionary,
  makeData,
  RecordBatch,
  type Schema,
  Struct,
  type Union,
  Vector,
} from "apache-arrow";
import { newBitmap, setBit } from "./bitmap.ts";
import { type BufferArray, build, newArray } from "./build-data.ts";
import { assertAddressable } from "./copy-buffers.ts";
import { bufferLayoutOf, hasLargeOffsets, INLINE_BYTES, VIEW_BYTES } from "./layout.ts";

const NO_BITMAP = new Uint8Array(0);

/** A bit for each value, which is set if the value passes the test. */
export function bitsOf<T>(values: ArrayLike<T>, isSet: (value: T) => boolean): Uint8Array {
  const bitmap = newBitmap(values.length);
  for (let row = 0; row < values.length; row++) if (isSet(values[row]!)) setBit(bitmap, row);
  return bitmap;
}

export const isPresent = (value: unknown): boolean => value !== null && value !== undefined;

/** A column with the null count and the validity bitmap of these rows. */
export function columnWith(
  type: DataType,
  rows: readonly unknown[],
  buffers: { readonly offsets?: Int32Array | BigInt64Array; readonly values?: BufferArray },
  parts?: Parameters<typeof build>[4],
): Data {
  let nulls = 0;
  for (let row = 0; row < rows.length; row++) if (!isPresent(rows[row])) nulls++;
  const bitmap = nulls === 0 ? NO_BITMAP : bitsOf(rows, isPresent);
  return build(type, rows.length, nulls, { ...buffers, bitmap }, parts);
}

/** @param values the bits of a boolean column, or an array of the type's class */
export function fixedColumn(type: DataType, rows: readonly unknown[], values: BufferArray): Data {
  return columnWith(type, rows, { values });
}

/** Writes the integer behind a decimal into a row of `stride` little-endian words. */
export function setDecimal(words: Uint32Array, stride: number, row: number, units: bigint): void {
  let rest = units;
  for (let word = 0; word < stride; word++, rest >>= 32n)
    words[row * stride + word] = Number(rest & 0xffffffffn);
}

type Run = { readonly length: number } | null | undefined;

/**
 * The offsets of consecutive values with these lengths, as wide as the type needs them.
 *
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the values are too long for 32-bit offsets
 */
export function offsetsOf(type: DataType, lengths: readonly number[]): Int32Array | BigInt64Array {
  const isLarge = hasLargeOffsets(type);
  const offsets = isLarge ? new BigInt64Array(lengths.length + 1) : new Int32Array(lengths.length + 1);
  let end = 0;
  for (let row = 0; row < lengths.length; row++) {
    end += lengths[row]!;
    offsets[row + 1] = isLarge ? BigInt(end) : end;
  }
  if (!isLarge) assertAddressable(type, end);
  return offsets;
}

/** `map` would keep the holes of a sparse array, which are null rows. */
function lengthsOf(runs: readonly Run[]): number[] {
  const lengths: number[] = [];
  for (let row = 0; row < runs.length; row++) lengths.push(runs[row]?.length ?? 0);
  return lengths;
}

type Pieces = readonly (Uint8Array | null | undefined)[];

/**
 * The offsets and the concatenated bytes of the pieces.
 *
 * @param isOwn whether nobody else holds the pieces, so that a single one need not be copied
 */
export function joinBytes(
  type: DataType,
  pieces: Pieces,
  isOwn = false,
): readonly [offsets: Int32Array | BigInt64Array, bytes: Uint8Array] {
  const offsets = offsetsOf(type, lengthsOf(pieces));
  if (isOwn && pieces.length === 1 && pieces[0]) return [offsets, pieces[0]];
  const bytes = new Uint8Array(Number(offsets[pieces.length]));
  for (let row = 0; row < pieces.length; row++)
    if (pieces[row]) bytes.set(pieces[row]!, Number(offsets[row]));
  return [offsets, bytes];
}

/** A text or binary column, with offsets or with views. The bytes are copied. */
export function bytesColumn(type: DataType, pieces: Pieces): Data {
  const [offsets, values] = joinBytes(type, pieces);
  if (bufferLayoutOf(type) === "view") return viewColumn(type, pieces, offsets as Int32Array, values);
  return columnWith(type, pieces, { offsets, values });
}

/** A view has the length, and then the value if it is short, or else its first 4 bytes and its position. */
export function viewColumn(
  type: DataType,
  rows: readonly unknown[],
  offsets: Int32Array,
  bytes: Uint8Array,
): Data {
  const values = new Uint8Array(rows.length * VIEW_BYTES);
  const words = new Int32Array(values.buffer);
  for (let row = 0; row < rows.length; row++) {
    const from = offsets[row]!;
    const size = offsets[row + 1]! - from;
    words[row * 4] = size;
    values.set(bytes.subarray(from, from + (size > INLINE_BYTES ? 4 : size)), row * VIEW_BYTES + 4);
    if (size > INLINE_BYTES) words[row * 4 + 3] = from;
  }
  return columnWith(type, rows, { values }, { viewed: [bytes] });
}

/**
 * A list of any kind, or a map.
 *
 * @param rows each has the length of its list
 * @param items those of all rows. A null row has none, except in a list of fixed size.
 */
export function listColumn(type: DataType, rows: readonly Run[], items: Data): Data {
  const buffers = bufferLayoutOf(type) === "list" ? { offsets: offsetsOf(type, lengthsOf(rows)) } : {};
  return columnWith(type, rows, buffers, { children: [items] });
}

export function structColumn(type: DataType, rows: readonly unknown[], children: Data[]): Data {
  return columnWith(type, rows, {}, { children });
}

/** @param positions in `entries`, all of which the index type can address */
export function dictionaryColumn(type: DataType, positions: readonly (number | null)[], entries: Data): Data {
  const values = newArray((type as Dictionary).indices, positions.length);
  const isLarge = values.BYTES_PER_ELEMENT === 8;
  for (let row = 0; row < positions.length; row++)
    values[row] = (isLarge ? BigInt(positions[row] ?? 0) : (positions[row] ?? 0)) as never;
  return columnWith(type, positions, { values }, { dictionary: new Vector([entries]) });
}

/**
 * @param rows for each, the position of its member and its value
 * @param columnOf builds the column of a member
 */
export function unionColumn<T>(
  type: Union,
  rows: readonly (readonly [member: number, value: T])[],
  columnOf: (member: number, values: (T | null)[]) => Data,
): Data {
  const isDense = bufferLayoutOf(type) === "dense-union";
  const parts = type.children.map(() => new Array<T | null>(isDense ? 0 : rows.length).fill(null));
  const typeIds = new Int8Array(rows.length);
  const offsets = new Int32Array(rows.length);
  for (const [row, [member, value]] of rows.entries()) {
    typeIds[row] = type.typeIds[member]!;
    offsets[row] = isDense ? parts[member]!.length : row;
    parts[member]![offsets[row]] = value;
  }
  const children = parts.map((values, member) => columnOf(member, values));
  return build(type, rows.length, 0, isDense ? { typeIds, offsets } : { typeIds }, { children });
}

/** A batch of exactly these columns, of which there may be none. `batchOfColumns` also validates them. */
export function uncheckedBatch(schema: Schema, children: readonly Data[], length: number): RecordBatch {
  const type = new Struct(schema.fields);
  return new RecordBatch(schema, makeData({ type, length, nullCount: 0, children: [...children] }));
}
