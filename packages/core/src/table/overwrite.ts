/**
 * Copies the columns of a chunk, with plain rows replacing some of the old ones. It is several times as fast
 * as gathering the rows one by one, and works for numeric and text columns if no row is inserted or deleted.
 * Most changes leave most columns of a row unchanged, so buffers with the right values are shared.
 */

import { type Data, DataType, Precision, type Schema } from "apache-arrow";
import { clearBit, copyBits, fillBits, isBitSet, newBitmap, setBit } from "../arrow/bitmap.ts";
import { type BufferArray, newArray } from "../arrow/build-data.ts";
import { assertAddressable } from "../arrow/copy-buffers.ts";
import { makeColumn } from "../arrow/make-batch.ts";
import { utf8 } from "../row-codec/bytes-codec.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { DELETED } from "./changed-row.ts";
import { isAsciiAt } from "./in-place.ts";
import type { Chunk } from "./row-chunk.ts";

const NONE = new Uint8Array(0);

/** Rows and their ids, in ascending order. */
interface Changes {
  readonly places: readonly number[];
  readonly rows: readonly KeptRow[];
}

/** The new columns of the chunk; undefined if its rows have to be gathered. */
export function overwrite(schema: Schema, chunk: Chunk): Data[] | undefined {
  const { ranks, first: start, rows } = chunk;
  if (rows === 0 || ranks !== undefined || !isSimple(schema)) return undefined;
  const changes = changesOf(chunk);
  if (changes === undefined) return undefined;
  const columns = chunk.freeze();
  // A view of a larger buffer must be copied, so that the buffer can be freed.
  const mayShare = chunk.origins.every((origin) => origin === undefined || origin.length === rows);
  return schema.fields.map(({ name, type }, i) => {
    const column = columns[i]!;
    const isOwn = mayShare || chunk.origins[i] === undefined;
    const values = changes.rows.map((row) => row[name]);
    const validity = validityOf(column, start, rows, changes.places, values, mayShare);
    const nullCount = validity === NONE ? 0 : validity === column.nullBitmap ? column.nullCount : -1;
    if (!DataType.isUtf8(type)) {
      const numbers = numbersOf(column, start, rows, changes.places, values, isOwn);
      return makeColumn(type, rows, nullCount, [undefined, numbers, validity]);
    }
    const [offsets, bytes] = textOf(column, start, rows, changes.places, values as (string | null)[], isOwn);
    return makeColumn(type, rows, nullCount, [offsets, bytes, validity]);
  });
}

const simpleSchemas = new WeakMap<Schema, boolean>();

/** Whether all columns hold integers, floats or text. */
export function isSimple(schema: Schema): boolean {
  let isKnown = simpleSchemas.get(schema);
  if (isKnown === undefined) {
    isKnown = schema.fields.every(({ type }) => {
      const isNumber = DataType.isInt(type) || (DataType.isFloat(type) && type.precision !== Precision.HALF);
      return isNumber || DataType.isUtf8(type);
    });
    simpleSchemas.set(schema, isKnown);
  }
  return isKnown;
}

/** Undefined if a row was deleted or added, or is not plain. */
function changesOf(chunk: Chunk): Changes | undefined {
  const places: number[] = [];
  const rows: KeptRow[] = [];
  let isInPlace = true;
  chunk.eachBeside((row, place) => {
    isInPlace &&= row !== DELETED && row.row < 0 && place < chunk.rows;
    places.push(place);
    rows.push(row.source as KeptRow);
  });
  return isInPlace ? { places, rows } : undefined;
}

function validityOf(
  column: Data,
  start: number,
  rows: number,
  places: readonly number[],
  values: readonly unknown[],
  isOwn: boolean,
): Uint8Array {
  const hadNulls = column.nullCount > 0;
  if (!hadNulls && !values.includes(null)) return NONE;
  if (hadNulls && isOwn && column.offset === 0) {
    const old = column.nullBitmap;
    if (places.every((place, i) => isBitSet(old, place) === (values[i] !== null))) return old;
  }
  const bitmap = newBitmap(rows);
  if (hadNulls) copyBits(column.nullBitmap, column.offset + start, bitmap, 0, rows);
  else fillBits(bitmap, 0, rows);
  for (let i = 0; i < places.length; i++) {
    if (values[i] === null) clearBit(bitmap, places[i]!);
    else setBit(bitmap, places[i]!);
  }
  return bitmap;
}

function numbersOf(
  column: Data,
  start: number,
  rows: number,
  places: readonly number[],
  values: readonly unknown[],
  isOwn: boolean,
): unknown {
  const old: BufferArray = column.values;
  const zero = old instanceof BigInt64Array || old instanceof BigUint64Array ? 0n : 0;
  if (isOwn && old.length === rows && places.every((place, i) => Object.is(old[place], values[i] ?? zero)))
    return old;
  const numbers = newArray(column.type, rows);
  numbers.set(old.subarray(start, start + rows) as never);
  for (let i = 0; i < places.length; i++) numbers[places[i]!] = (values[i] ?? zero) as never;
  return numbers;
}

/** The offsets and the bytes. Between two changed rows all bytes are copied at once. */
function textOf(
  column: Data,
  start: number,
  rows: number,
  places: readonly number[],
  values: readonly (string | null)[],
  isOwn: boolean,
): readonly [Int32Array, Uint8Array] {
  const old = column.valueOffsets as Int32Array;
  const isSame = (place: number, i: number) => isAsciiAt(column, place, values[i] ?? "");
  if (isOwn && old.length === rows + 1 && old[0] === 0 && places.every(isSame)) return [old, column.values];
  const texts = values.map((text) => (text === null ? NONE : utf8(text)));
  let size = old[start + rows]! - old[start]!;
  for (let i = 0; i < places.length; i++) {
    const row = start + places[i]!;
    size += texts[i]!.length - (old[row + 1]! - old[row]!);
  }
  assertAddressable(column.type, size);
  const offsets = new Int32Array(rows + 1);
  const bytes = new Uint8Array(size);
  let next = 0;
  const copyUpTo = (place: number) => {
    const from = old[start + next]!;
    const shift = offsets[next]! - from;
    for (let at = next + 1; at <= place; at++) offsets[at] = old[start + at]! + shift;
    const to = old[start + place]!;
    if (to > from) bytes.set(column.values.subarray(from, to), from + shift);
    next = place;
  };
  for (let i = 0; i < places.length; i++) {
    copyUpTo(places[i]!);
    bytes.set(texts[i]!, offsets[next]!);
    offsets[next + 1] = offsets[next]! + texts[i]!.length;
    next++;
  }
  copyUpTo(rows);
  return [offsets, bytes];
}
