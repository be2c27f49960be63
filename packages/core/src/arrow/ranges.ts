/**
 * A list of ranges says which rows to copy from which source, in order. Adjacent rows of one source form one
 * range, so a concatenation has one range for each batch, and an update of a few rows has few ranges.
 */
import type { Data } from "apache-arrow";

/** Rows `start` to `start + length` of the source at position `source`. Invariant: length > 0. @internal */
export interface RowRange {
  readonly source: number;
  readonly start: number;
  readonly length: number;
}

/** Rows of several columns of one type. `ranges` refers to the sources by index. */
export interface SourceRows {
  readonly sources: readonly Data[];
  readonly ranges: readonly RowRange[];
  /** The number of rows in all ranges. */
  readonly length: number;
}

/** Adds rows at the end of the list. They extend the last range if they follow it. */
export function pushRange(ranges: RowRange[], source: number, start: number, length: number): void {
  if (length === 0) return;
  const last = ranges.at(-1);
  if (last !== undefined && last.source === source && last.start + last.length === start) {
    ranges[ranges.length - 1] = { source, start: last.start, length: last.length + length };
  } else {
    ranges.push({ source, start, length });
  }
}

/** One range for each source, over all its rows. @internal */
export function wholeRanges(sources: readonly { readonly length: number }[]): readonly RowRange[] {
  const ranges: RowRange[] = [];
  for (const [source, { length }] of sources.entries()) pushRange(ranges, source, 0, length);
  return ranges;
}

/** The number of rows in all ranges. */
export function countRows(ranges: readonly RowRange[]): number {
  let rows = 0;
  for (const range of ranges) rows += range.length;
  return rows;
}

export function allRowsOf(sources: readonly Data[]): SourceRows {
  const ranges = wholeRanges(sources);
  return { sources, ranges, length: countRows(ranges) };
}

/**
 * Some rows of several parts, as ranges of the parts' own sources.
 *
 * @param parts a part with one source has all its rows in order
 * @param selected ranges of `parts`
 */
export function flattenRanges(parts: readonly SourceRows[], selected: readonly RowRange[]): SourceRows {
  const sources: Data[] = [];
  const cursors = parts.map((part) => {
    const firstSource = sources.push(...part.sources) - part.sources.length;
    return { firstSource, index: 0, firstRow: 0 };
  });
  const length = countRows(selected);
  if (parts.every((part) => part.sources.length === 1)) return { sources, ranges: selected, length };
  const ranges: RowRange[] = [];
  for (const { source, start, length: count } of selected) {
    // The selected rows mostly ascend, so each search continues where the last one ended.
    const cursor = cursors[source]!;
    if (start < cursor.firstRow) cursor.index = cursor.firstRow = 0;
    for (let row = start; row < start + count;) {
      const range = parts[source]!.ranges[cursor.index]!;
      const end = Math.min(start + count, cursor.firstRow + range.length);
      if (end > row) {
        pushRange(ranges, cursor.firstSource + range.source, range.start + row - cursor.firstRow, end - row);
        row = end;
      } else {
        cursor.firstRow += range.length;
        cursor.index++;
      }
    }
  }
  return { sources, ranges, length };
}
