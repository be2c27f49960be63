/**
 * Prepares slices for a caller who may pass them to the IPC writer of apache-arrow. For each slice, that
 * writes the bitmaps of the whole column. It also corrupts slices of views and of some dense unions.
 */
import { type Data, DataType, Field } from "apache-arrow";
import { copyBits, newBitmap } from "./bitmap.ts";
import { build } from "./build-data.ts";
import { gatherColumns } from "./gather.ts";
import { layoutOf } from "./layout.ts";
import { memoize } from "./memoize.ts";
import { wholeRanges } from "./ranges.ts";

/** A bitmap may be this much longer than its rows need. */
const SPARE_BYTES_MAX = 512;

/** For a column without dictionaries. Most stay as they are. */
export function standalone(column: Data): Data {
  return isAffected(column) ? copyOf(column) : column;
}

/** It copies only the bitmaps, if that suffices. */
const copyOf = memoize((column: Data): Data => {
  const { type, offset, length, nullCount, children } = column;
  if (needsWholeCopy(column) || (layoutOf(type) === "list" && children.some(isAffected)))
    return gatherColumns([new Field("", type, true)], [[column]], wholeRanges([column]), "keep").columns[0]!;
  const trimmed = (bits: Uint8Array) => {
    const copy = newBitmap(length);
    copyBits(bits, offset, copy, 0, length);
    return copy;
  };
  const values = DataType.isBool(type) ? trimmed(column.values) : column.values;
  const bitmap = nullCount > 0 ? trimmed(column.nullBitmap) : undefined;
  return build(
    type,
    length,
    nullCount,
    { values, bitmap, offsets: column.valueOffsets },
    { children: children.map(standalone) },
  );
});

function isAffected(column: Data): boolean {
  const { type, length, children } = column;
  if (length === 0 || DataType.isNull(type)) return false;
  if (needsWholeCopy(column) || children.some(isAffected)) return true;
  const bytesMax = length / 8 + SPARE_BYTES_MAX;
  return (
    (DataType.isBool(type) && column.values.length > bytesMax) ||
    (column.nullCount > 0 && column.nullBitmap.length > bytesMax)
  );
}

function needsWholeCopy({ type }: Data): boolean {
  return layoutOf(type) === "view" || DataType.isUnion(type);
}
