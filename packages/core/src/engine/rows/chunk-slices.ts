/** Reads a chunk of wide rows as slices between its changed rows, which is cheaper than copying it. */
import type { Data } from "apache-arrow";
import type { RowRange } from "../../arrow/ranges.ts";
import { standalone } from "../../arrow/standalone.ts";
import { sizeOfCell } from "../cells/cell.ts";
import type { Chunk } from "./chunk.ts";
import { PatchedColumn } from "./patched-column.ts";

/** Slicing a column costs about as much as copying this many bytes. */
const BYTES_PER_SLICE = 2 ** 12;
const ROW_BYTES_MIN = 128;

/**
 * The columns of each slice, for a chunk with rows and without dictionaries.
 * Undefined once the slices of this read and the earlier ones cost as much as a copy.
 */
export function slicesOf(chunk: Chunk): Data[][] | undefined {
  const { columns, numRows, isCompact } = chunk;
  const patched = columns.filter((column) => column instanceof PatchedColumn);
  const sample = chunk.slotOf(chunk.firstOffset);
  const rowBytes = (isCompact ? patched : columns).reduce(
    (sum, column) => sum + sizeOfCell(column.get(sample)),
    0,
  );
  if (rowBytes < ROW_BYTES_MIN) return undefined;
  const slicesMax = (numRows * rowBytes) / (columns.length * BYTES_PER_SLICE);
  const changed = new Set(patched.flatMap(({ slots }) => slots));
  const ranges: RowRange[] = [];
  chunk.addRanges(ranges, 0);
  chunk.sliceCount += 2 * changed.size + ranges.length;
  if (chunk.sliceCount >= slicesMax) {
    chunk.sliceCount = 0;
    return undefined;
  }
  const cuts = [...new Set([...changed].flatMap((slot) => [slot, slot + 1]))].sort((a, b) => a - b);
  const sources = columns.map((column, i) =>
    column instanceof PatchedColumn ? column : standalone(chunk.arrowColumn(i)),
  );
  return ranges.flatMap(({ start, length }) => {
    const starts = [start, ...cuts.filter((cut) => cut > start && cut < start + length)];
    return starts.map((from, i) =>
      sources.map((source) => standalone(source.slice(from, (starts[i + 1] ?? start + length) - from))),
    );
  });
}
