/**
 * The old cells of the commits after a given one, which a view of that commit needs (RW-16).
 *
 * A watch that has fallen behind has a view of each commit, and all of them need the same later commits. So
 * runs of 1, 8, 64 and more segments are summarized once, and a view consults a logarithmic number of
 * summaries, like a search in a skip list. A summary refers only forward, so it is freed with the views.
 */
import { type Cells, withMissingCells } from "../../cells/cell.ts";
import { CHUNK_BITS } from "../rows/chunk.ts";
import type { RowStore } from "../rows/row-store.ts";
import type { HistorySegment, SegmentSummary, TableCommit } from "./table-history.ts";

const FANOUT = 8;

export class LaterChanges {
  /** Oldest first. The first change of a cell has the value that it had at the commit. */
  readonly #summaries: readonly SegmentSummary[];
  readonly #last: HistorySegment;
  readonly #lastCommits: number;

  constructor({ segment, number }: TableCommit) {
    let summary = summarize(segment, number + 1);
    const summaries = [summary];
    for (let next = segment.next; next !== undefined; next = summary.last.next) {
      summary = longestSummary(next) ?? summarize(next, 0);
      summaries.push(summary);
    }
    this.#summaries = summaries.filter(({ oldRows }) => oldRows.size > 0);
    this.#last = summary.last;
    this.#lastCommits = summary.last.commits;
  }

  /** False once a further commit has followed. */
  get isCurrent(): boolean {
    return this.#last.next === undefined && this.#last.commits === this.#lastCommits;
  }

  /** The rows after these changes. */
  get rows(): RowStore {
    return this.#last.frozen ?? this.#last.table.rows;
  }

  /** Whether no row was updated or deleted. */
  get isEmpty(): boolean {
    return this.#summaries.length === 0;
  }

  hasRow(rowId: number): boolean {
    return this.#summaries.some(({ oldRows }) => oldRows.has(rowId));
  }

  hasChunk(number: number): boolean {
    return this.#summaries.some(({ chunks }) => chunks.has(number));
  }

  /** The cells that have changed, or all of a deleted row. */
  oldCellsOf(rowId: number): Cells | undefined {
    let cells: Cells | undefined;
    for (const { oldRows } of this.#summaries) {
      const later = oldRows.get(rowId);
      if (later !== undefined) cells = merged(cells, later);
    }
    return cells;
  }

  /** Restores the old cells of the rows below an id, in a copy of `rows`. */
  undo(copy: RowStore, nextRowId: number): void {
    for (const [rowId, cells] of combine(this.#summaries, this.#last).oldRows)
      if (rowId < nextRowId) copy.restore(rowId, cells);
  }
}

/** Undefined if the segment can take further commits. */
function longestSummary(first: HistorySegment): SegmentSummary | undefined {
  let level = 0;
  while (first.ordinal % FANOUT ** (level + 1) === 0 && summaryAt(first, level + 1) !== undefined) level++;
  return summaryAt(first, level);
}

/** The summary of `FANOUT ** level` segments. Undefined until all of them are complete. */
function summaryAt(first: HistorySegment, level: number): SegmentSummary | undefined {
  const known = first.summaries?.[level];
  if (known !== undefined) return known;
  if (first.next === undefined && first.frozen === undefined) return undefined;
  const summary = level === 0 ? summarize(first, 0) : combineRuns(first, level - 1);
  first.summaries ??= [];
  if (summary !== undefined) first.summaries[level] = summary;
  return summary;
}

function combineRuns(first: HistorySegment, level: number): SegmentSummary | undefined {
  const parts: SegmentSummary[] = [];
  for (let next: HistorySegment | undefined = first; parts.length < FANOUT;) {
    const part: SegmentSummary | undefined = next && summaryAt(next, level);
    if (part === undefined) return undefined;
    parts.push(part);
    next = part.last.next;
  }
  return combine(parts, parts.at(-1)!.last);
}

function combine(parts: readonly SegmentSummary[], last: HistorySegment): SegmentSummary {
  const summary = { oldRows: new Map(), chunks: new Set<number>(), last };
  for (const { oldRows } of parts) for (const [rowId, cells] of oldRows) add(summary, rowId, cells);
  return summary;
}

/** @param from the position of the first commit */
function summarize(segment: HistorySegment, from: number): SegmentSummary {
  const summary = { oldRows: new Map(), chunks: new Set<number>(), last: segment };
  for (const { rowId, cells } of segment.oldRowsOf(from, segment.commits)) add(summary, rowId, cells);
  return summary;
}

function add({ oldRows, chunks }: SegmentSummary, rowId: number, cells: Cells): void {
  oldRows.set(rowId, merged(oldRows.get(rowId), cells));
  chunks.add(rowId >>> CHUNK_BITS);
}

function merged(earlier: Cells | undefined, later: Cells): Cells {
  return earlier === undefined ? later : withMissingCells(earlier, later);
}
