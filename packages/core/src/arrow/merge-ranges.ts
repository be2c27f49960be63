/** Plans the result of an upsert: which rows come from the old value, and which from the new rows. */
import type { RecordBatch } from "apache-arrow";
import { pushRange, type RowRange } from "./ranges.ts";

/**
 * The rows of the chunks, in which incoming rows replace those that they match, and then the other incoming
 * rows.
 *
 * @param matches for each incoming row the position of the row that it replaces, or -1
 */
export function mergeRanges(chunks: readonly RecordBatch[], matches: readonly number[]): readonly RowRange[] {
  const incoming = chunks.length;
  const replacements = Array.from(matches, (position, row) => ({ position, row }))
    .filter(({ position }) => position >= 0)
    .sort((a, b) => a.position - b.position);
  const ranges: RowRange[] = [];
  let next = 0;
  let start = 0;
  for (const [source, { numRows }] of chunks.entries()) {
    let at = 0;
    for (; next < replacements.length && replacements[next]!.position < start + numRows; next++) {
      const { position, row } = replacements[next]!;
      pushRange(ranges, source, at, position - start - at);
      pushRange(ranges, incoming, row, 1);
      at = position - start + 1;
    }
    pushRange(ranges, source, at, numRows - at);
    start += numRows;
  }
  for (const [row, position] of matches.entries()) if (position < 0) pushRange(ranges, incoming, row, 1);
  return ranges;
}
