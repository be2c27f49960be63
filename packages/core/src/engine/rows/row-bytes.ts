/** Estimates the size of a table's rows without a pass over them. */
import { sizeOfCell } from "../../cells/cell.ts";
import { CHUNK_ROWS } from "./chunk.ts";
import type { RowStore } from "./row-store.ts";

const SAMPLED_ROWS = 32;

/** By the median, since one huge row in the sample would make a mean far too high. */
export function estimatedBytes(rows: RowStore): number {
  const sample = sampledRowBytes(rows).sort((a, b) => a - b);
  return (sample[(sample.length - 1) >> 1] ?? 0) * rows.numRows;
}

/** The bytes of each of a few rows. */
function sampledRowBytes(rows: RowStore): number[] {
  const numbers = rows.chunkNumbers();
  const sampled = new Set([numbers[0], numbers[numbers.length >>> 1], numbers.at(-1)]);
  const rowIds = [...sampled].flatMap((number) =>
    number === undefined ? [] : rows.chunks[number]!.offsets().map((offset) => number * CHUNK_ROWS + offset),
  );
  const count = Math.min(SAMPLED_ROWS, rowIds.length);
  return Array.from({ length: count }, (_, i) => {
    const cells = rows.row(rowIds[Math.floor((i * rowIds.length) / count)]!);
    return cells.reduce<number>((sum, cell) => sum + 4 + sizeOfCell(cell), 0);
  });
}
