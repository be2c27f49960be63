/** Reads a chunk of wide rows as slices between its changed rows, which is cheaper than copying it. */
import type { Data, RecordBatch } from "apache-arrow";
import type { RowRange } from "../../arrow/ranges.ts";
import { standalone } from "../../arrow/standalone.ts";
import { sizeOfCell, WIDE_BYTES_MIN } from "../../cells/cell.ts";
import type { Chunk } from "./chunk.ts";
import { PatchedColumn } from "./patched-column.ts";
import { SegmentedColumn } from "./segmented-column.ts";

/** Slicing a column costs about as much as copying this many bytes. */
const BYTES_PER_SLICE = 2 ** 12;
/** The cost of each further batch in an Arrow table, which every read pays again. */
const BYTES_PER_BATCH = 2 ** 11;

/**
 * For a chunk with rows and without dictionaries. Undefined once the slices of this read and the earlier ones
 * cost as much as a copy.
 */
export function slicesOf(chunk: Chunk, batchOf: (columns: Data[]) => RecordBatch): RecordBatch[] | undefined {
  const { columns } = chunk;
  const rowBytes = copiedBytesPerRow(chunk);
  if (rowBytes < WIDE_BYTES_MIN) return undefined;
  const cuts = columns.flatMap((_, position) => chunk.toSegments(position)).sort((a, b) => a - b);
  const slices = slotRangesOf(chunk, cuts).map(([start, end]) => {
    const known = chunk.slices?.get(start);
    return { start, end, known: known?.numRows === end - start ? known : undefined };
  });
  chunk.copyCost = chunk.numRows * rowBytes;
  const made = slices.filter(({ known }) => known === undefined).length;
  chunk.sliceCost += made * columns.length * BYTES_PER_SLICE;
  if (chunk.sliceCost >= chunk.copyCost) return undefined;
  // The bitmaps of a column are trimmed once, and not for each slice.
  const whole = columns.map(({ data }) => data && standalone(data));
  const columnsIn = (start: number, end: number) =>
    columns.map((column, i) => standalone(whole[i]?.slice(start, end - start) ?? column.slice(start, end)));
  chunk.slices = new Map();
  for (const { start, end, known } of slices)
    chunk.slices.set(start, known ?? batchOf(columnsIn(start, end)));
  return [...chunk.slices.values()];
}

/** Counts another read of a chunk's `batches`. Returns whether they are slices that have cost a copy. */
export function chargeRead(chunk: Chunk): boolean {
  const further = chunk.batches!.length - 1;
  chunk.sliceCost += further * BYTES_PER_BATCH;
  return further > 0 && chunk.sliceCost >= chunk.copyCost;
}

/** What slices would save, judging by the first row. */
function copiedBytesPerRow(chunk: Chunk): number {
  const sample = chunk.slotOf(chunk.firstOffset);
  return chunk.columns
    .filter((each) => !chunk.isCompact || each instanceof PatchedColumn || each instanceof SegmentedColumn)
    .reduce((sum, column) => sum + sizeOfCell(column.get(sample)), 0);
}

/** The slots of the rows in order. @param cuts ascending slots at which a new range starts */
function slotRangesOf(chunk: Chunk, cuts: readonly number[]): [start: number, end: number][] {
  const ranges: RowRange[] = [];
  chunk.addRanges(ranges, 0);
  const result: [number, number][] = [];
  for (const { start, length } of ranges) {
    let from = start;
    for (const cut of cuts) {
      if (cut <= from || cut >= start + length) continue;
      result.push([from, cut]);
      from = cut;
    }
    result.push([from, start + length]);
  }
  return result;
}
