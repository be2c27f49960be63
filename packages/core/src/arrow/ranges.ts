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
