/**
 * Copies rows of columns that have neither children nor a dictionary, and the validity of rows of any column.
 */
import { Data, type DataType } from "apache-arrow";
import { copyBits, fillBits, isBitSet, newBitmap } from "./bitmap.ts";
import { asBytes, build, newArray } from "./build-data.ts";
import { copyBytes, copyOffsets, copyViews } from "./copy-buffers.ts";
import { countRows, type SourceRows } from "./ranges.ts";

/** Substitutes for the bitmap of a column that reports nulls but has no bitmap. All its rows read as null. */
const NO_BITS = new Uint8Array(0);

export interface Validity {
  /** Undefined if every row is valid. */
  readonly bitmap: Uint8Array | undefined;
  readonly nullCount: number;
}

export function gatherValidity({ sources, ranges, length }: SourceRows): Validity {
  if (!sources.some((source) => source.nullCount > 0)) return { bitmap: undefined, nullCount: 0 };
  const bitmap = newBitmap(length);
  let at = 0;
  for (const { source, start, length: count } of ranges) {
    const data = sources[source]!;
    if (data.nullCount > 0) copyBits(data.nullBitmap ?? NO_BITS, data.offset + start, bitmap, at, count);
    else fillBits(bitmap, at, count);
    at += count;
  }
  let valid = 0;
  for (let row = 0; row < length; row++) if (isBitSet(bitmap, row)) valid++;
  return valid === length ? { bitmap: undefined, nullCount: 0 } : { bitmap, nullCount: length - valid };
}

export function gatherBits(type: DataType, rows: SourceRows): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const values = newBitmap(rows.length);
  let at = 0;
  for (const { source, start, length } of rows.ranges) {
    const data = rows.sources[source]!;
    copyBits(data.values, data.offset + start, values, at, length);
    at += length;
  }
  return build(type, rows.length, nullCount, { values, bitmap });
}

export function gatherFixed(type: DataType, rows: SourceRows): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const { stride } = new Data(type, 0, 0);
  const values = newArray(type, rows.length * stride);
  copyBytes(rows, (source) => source.values, stride * values.BYTES_PER_ELEMENT, asBytes(values));
  return build(type, rows.length, nullCount, { values, bitmap });
}

export function gatherBytes(type: DataType, rows: SourceRows): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const { offsets, children } = copyOffsets(type, rows);
  const values = new Uint8Array(countRows(children));
  copyBytes({ ...rows, ranges: children }, (source) => source.values, 1, values);
  return build(type, rows.length, nullCount, { values, bitmap, offsets });
}

export function gatherViews(type: DataType, rows: SourceRows): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const { views, bytes } = copyViews(type, rows, bitmap);
  const viewed = bytes.length === 0 ? [] : [bytes];
  return build(type, rows.length, nullCount, { values: views, bitmap }, { viewed });
}
