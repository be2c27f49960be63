/**
 * Sorts the rows of a table into an index. It yields every few milliseconds, so a caller can pause (TB-13).
 *
 * Rows are sorted by abbreviated keys, which are numbers in a typed array. Rows with equal keys are then
 * sorted by the next piece of the same value, or by the next column.
 */
import type { SortValue } from "../../table/sort-value.ts";

/** Rows that are equal up to a depth in a part. If they are sorted, this holds for those with equal keys. */
interface Run {
  from: number;
  readonly to: number;
  part: number;
  depth: number;
  isSorted: boolean;
}

export const SLICE_ROWS = 1 << 14;
/** Merging a row takes less time than reading its value. */
const MERGED_ROWS = 4 * SLICE_ROWS;
const RUN_ROWS = 8;
/** This many base-257 digits fit in the 53 bits of a number. The digit 0 means that the text has ended. */
const BYTES_PER_KEY = 6;

/**
 * Sorts the ids in place into index order, and returns them.
 *
 * @param parts how many values an entry has
 */
export function* sortedRowIds(
  rowIds: Int32Array,
  parts: number,
  valueAt: (rowId: number, part: number) => SortValue,
): Generator<void, Int32Array, void> {
  yield* sortByValues(new Sorter(rowIds), 0, rowIds.length, parts, valueAt);
  return rowIds;
}

/** Sorts a part of the sorter's rows. */
export function* sortByValues(
  sorter: Sorter,
  firstRow: number,
  endRow: number,
  parts: number,
  valueAt: (rowId: number, part: number) => SortValue,
): Generator<void, void, void> {
  const { keys, rowIds } = sorter;
  // No values are kept, and at most one run for each depth, so that a large table cannot fill the heap.
  const pending: Run[] = [{ from: firstRow, to: endRow, part: 0, depth: 0, isSorted: false }];
  let work = 0;
  for (let run = pending.pop(); run !== undefined; run = pending.pop()) {
    const { from, to, part, depth } = run;
    if (part === parts || to - from < 2) continue;
    if (++work % SLICE_ROWS === 0) yield;
    if (run.isSorted) {
      let [start, end] = [from, from + 1];
      while (end < to && keys[end] !== keys[start]) start = end++;
      while (end < to && keys[end] === keys[start]) end++;
      run.from = end;
      pending.push(run, { from: start, to: end, part, depth, isSorted: false });
      continue;
    }
    const first = valueAt(rowIds[from]!, part);
    let shared = typeof first === "string" ? first.length : 0;
    let hasMore = false;
    for (let row = from; row < to; row++) {
      const value = row === from ? first : valueAt(rowIds[row]!, part);
      keys[row] = abbreviatedKey(value, depth);
      hasMore ||= continuesAfter(value, depth);
      if (shared > 0) shared = sharedLength(first as string, value, depth * BYTES_PER_KEY, shared);
      if (++work % SLICE_ROWS === 0) yield;
    }
    if (to - from <= RUN_ROWS) sorter.sortRuns(from, to);
    else yield* sorter.sort(from, to);
    // Each depth reads the values again, so a prefix that all of them have is skipped.
    run.depth = hasMore ? Math.max(depth + 1, Math.floor(shared / BYTES_PER_KEY)) : 0;
    run.part = hasMore ? part : part + 1;
    run.isSorted = true;
    pending.push(run);
  }
}

/** The length of the common prefix of two values that are equal before `start`, but at most `end`. */
function sharedLength(text: string, other: SortValue, start: number, end: number): number {
  if (typeof other !== "string") return 0;
  let at = start;
  while (at < end && text.charCodeAt(at) === other.charCodeAt(at)) at++;
  return at;
}

/** Values whose keys are equal at all smaller depths are ordered as their keys at this depth, or tie. */
function abbreviatedKey(value: SortValue, depth: number): number {
  if (typeof value === "string") {
    let key = 0;
    for (let at = depth * BYTES_PER_KEY; at < (depth + 1) * BYTES_PER_KEY; at++) {
      key = key * 257 + (at < value.length ? value.charCodeAt(at) + 1 : 0);
    }
    return key;
  }
  if (typeof value === "bigint") return Number(remainderOf(value, depth));
  // Infinity, NaN and null share the first key, and sort in this order.
  if (value === null) return depth === 0 ? Number.POSITIVE_INFINITY : 2;
  if (Number.isNaN(value)) return depth === 0 ? Number.POSITIVE_INFINITY : 1;
  return depth === 0 ? Number(value) : 0;
}

function continuesAfter(value: SortValue, depth: number): boolean {
  if (typeof value === "string") return value.length > (depth + 1) * BYTES_PER_KEY;
  if (typeof value === "bigint") return remainderOf(value, depth + 1) !== 0n;
  return depth === 0 && (value === null || Number.isNaN(value));
}

/** The remainder that was lost by rounding the earlier keys. */
function remainderOf(value: bigint, depth: number): bigint {
  return depth === 0 ? value : remainderOf(value - BigInt(Number(value)), depth - 1);
}

/** A stable merge sort of row ids by their keys. */
export class Sorter {
  readonly rowIds: Int32Array;
  readonly keys: Float64Array;
  readonly spare: Float64Array;
  readonly #leftRowIds: Int32Array;
  readonly #leftKeys: Float64Array;

  /**
   * The arrays share a buffer. `malloc` returns a large one to the system, but keeps several smaller ones.
   *
   * @param spareLength of `spare`, which is for the caller's own use
   */
  constructor(rowIds: Int32Array, spareLength = 0) {
    const { length } = rowIds;
    const buffer = new ArrayBuffer(20 * length + 8 * spareLength);
    this.rowIds = rowIds;
    this.keys = new Float64Array(buffer, 0, length);
    this.#leftKeys = new Float64Array(buffer, 8 * length, length);
    this.spare = new Float64Array(buffer, 16 * length, spareLength);
    this.#leftRowIds = new Int32Array(buffer, 16 * length + 8 * spareLength, length);
  }

  *sort(from: number, to: number): Generator<void, void, void> {
    for (let start = from; start < to; start += SLICE_ROWS) {
      this.sortRuns(start, Math.min(start + SLICE_ROWS, to));
      if (to - from > SLICE_ROWS) yield;
    }
    for (let width = RUN_ROWS, work = 0; width < to - from; width *= 2) {
      for (let low = from; low + width < to; low += 2 * width) {
        const high = Math.min(low + 2 * width, to);
        if (2 * width > MERGED_ROWS) yield* this.#mergingLong(low, width, high);
        else this.#mergeShort(low, width, high);
        work += 2 * width;
        if (work < MERGED_ROWS) continue;
        work = 0;
        yield;
      }
    }
  }

  /** Sorts each run of `RUN_ROWS` rows with insertion sort. */
  sortRuns(from: number, to: number): void {
    const { rowIds, keys } = this;
    for (let row = from + 1; row < to; row++) {
      const rowId = rowIds[row]!;
      const key = keys[row]!;
      let at = row;
      for (; (at - from) % RUN_ROWS > 0 && keys[at - 1]! > key; at--) {
        rowIds[at] = rowIds[at - 1]!;
        keys[at] = keys[at - 1]!;
      }
      rowIds[at] = rowId;
      keys[at] = key;
    }
  }

  /** Merges the run of `width` rows at `low` with the one after it. */
  #mergeShort(low: number, width: number, high: number): void {
    if (this.keys[low + width - 1]! <= this.keys[low + width]!) return;
    this.#saveLeft(low, 0, width);
    this.#merge(low, 0, width, low + width, high);
  }

  /** Like `#mergeShort`, in steps. A generator for each short merge would slow the sort. */
  *#mergingLong(low: number, width: number, high: number): Generator<void, void, void> {
    if (this.keys[low + width - 1]! <= this.keys[low + width]!) return;
    for (let left = 0; left < width; left += MERGED_ROWS) {
      this.#saveLeft(low, left, Math.min(left + MERGED_ROWS, width));
      yield;
    }
    for (let at = low, left = 0; left < width; at += MERGED_ROWS) {
      left = this.#merge(at, left, width, at + width - left, high);
      yield;
    }
  }

  /** Copies a part of the run that starts at `low`, which a merge overwrites. */
  #saveLeft(low: number, from: number, to: number): void {
    const { rowIds, keys } = this;
    const leftRowIds = this.#leftRowIds;
    const leftKeys = this.#leftKeys;
    for (let i = from; i < to; i++) {
      leftRowIds[i] = rowIds[low + i]!;
      leftKeys[i] = keys[low + i]!;
    }
  }

  /**
   * Merges the rests of the saved run and of the one after it, for up to `MERGED_ROWS` rows from `start`.
   *
   * @returns the position reached in the saved run
   */
  #merge(start: number, leftFrom: number, leftTo: number, rightFrom: number, rightTo: number): number {
    const { rowIds, keys } = this;
    const leftRowIds = this.#leftRowIds;
    const leftKeys = this.#leftKeys;
    let left = leftFrom;
    const end = start + MERGED_ROWS;
    for (let at = start, right = rightFrom; left < leftTo && at < end; at++) {
      if (right < rightTo && keys[right]! < leftKeys[left]!) {
        rowIds[at] = rowIds[right]!;
        keys[at] = keys[right++]!;
      } else {
        rowIds[at] = leftRowIds[left]!;
        keys[at] = leftKeys[left++]!;
      }
    }
    return left;
  }
}
