/** Estimates how much of an image a change of one row makes obsolete, from the sizes of its blocks. */
import type { Location } from "./pack.ts";

export interface RowSize {
  /** The average for a row. */
  readonly bytes: number;
  /** The columns whose cells are so large that overwriting them may free much space, with their averages. */
  readonly wide: readonly { readonly position: number; readonly bytes: number }[];
}

const WIDE_BYTES_MIN = 2 ** 10;

/** @param blocks they end with those of some chunks, which have `numRows` rows */
export function rowSizeOf(blocks: readonly Location[], columns: number, numRows: number): RowSize {
  const sums = new Float64Array(columns + 1);
  const first = blocks.length % sums.length;
  for (let i = first; i < blocks.length; i++) sums[(i - first) % sums.length]! += blocks[i]!.size;
  // The first block of a chunk has the offsets of its rows.
  const cells = Array.from(sums.subarray(1), (sum, position) => ({
    position,
    bytes: Math.ceil(sum / Math.max(1, numRows)),
  }));
  return {
    bytes: cells.reduce((sum, { bytes }) => sum + bytes, 0),
    wide: cells.filter(({ bytes }) => bytes >= WIDE_BYTES_MIN),
  };
}
