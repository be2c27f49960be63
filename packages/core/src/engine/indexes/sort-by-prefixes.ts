/** Sorts the rows of an index whose entries begin with packed integers, in steps as `build-index.ts` does. */
import type { SortValue } from "../../table/sort-value.ts";
import { type Prefixes, setPackedPrefixes } from "./abbreviated-key.ts";
import type { SortedRows } from "./btree.ts";
import { SLICE_ROWS, Sorter, sortByValues } from "./build-index.ts";

/**
 * Like `sortedRowIds`, but it reads each row once, in the order of the table, and again only if another has
 * the same prefixes. It also returns the two prefixes of each row in index order.
 */
export function* sortedByPrefixes(
  rowIds: Int32Array,
  rows: Required<SortedRows>,
): Generator<void, { order: Int32Array; prefixes: Float64Array }, void> {
  const { length } = rowIds;
  // The sorter moves positions in `rowIds`.
  const sorter = new Sorter(new Int32Array(length), 3 * length);
  const { keys, rowIds: positions } = sorter;
  const [seconds, prefixes] = [sorter.spare.subarray(0, length), sorter.spare.subarray(length)];
  yield* inSlices(length, (from, to) => readPrefixes(rows, rowIds, from, to, sorter, seconds));
  yield* sorter.sort(0, length);
  yield* inSlices(length, (from, to) => {
    for (let i = from; i < to; i++) {
      prefixes[2 * i] = keys[i]!;
      keys[i] = seconds[positions[i]!]!;
    }
  });
  const hasSameFirst = (i: number) => prefixes[2 * i] === prefixes[2 * i - 2];
  const isDescent = (i: number) => hasSameFirst(i) && keys[i]! < keys[i - 1]!;
  yield* eachRun(length, isDescent, hasSameFirst, (from, to) => sorter.sort(from, to));
  yield* inSlices(length, (from, to) => {
    for (let i = from; i < to; i++) prefixes[2 * i + 1] = keys[i]!;
  });
  const isTie = (i: number) => hasSameFirst(i) && prefixes[2 * i + 1] === prefixes[2 * i - 1];
  const valueAt = (position: number, part: number) => rows.valueAt(rowIds[position]!, part);
  yield* eachRun(length, isTie, isTie, (from, to) => sortByValues(sorter, from, to, rows.parts, valueAt));
  yield* inSlices(length, (from, to) => {
    for (let i = from; i < to; i++) positions[i] = rowIds[positions[i]!]!;
  });
  return { order: positions, prefixes };
}

/** V8 optimizes a loop in a plain function much better than one in a generator. */
function* inSlices(length: number, run: (from: number, to: number) => void): Generator<void, void, void> {
  for (let from = 0; from < length; from += SLICE_ROWS) {
    run(from, Math.min(length, from + SLICE_ROWS));
    if (from + SLICE_ROWS < length) yield;
  }
}

/**
 * Sorts each run of rows that has one which needs it.
 *
 * @param continuesRun whether a row is in the run of the row before it
 */
function* eachRun(
  length: number,
  needsSort: (row: number) => boolean,
  continuesRun: (row: number) => boolean,
  sort: (from: number, to: number) => Generator<void, void, void>,
): Generator<void, void, void> {
  const endsRun = (row: number) => !continuesRun(row);
  for (let row = 1; row < length;) {
    const end = Math.min(length, row + SLICE_ROWS);
    for (row = firstWhere(row, end, needsSort); row < end; row = firstWhere(row, end, needsSort)) {
      let from = row - 1;
      while (from > 0 && continuesRun(from)) from--;
      row = firstWhere(row + 1, length, endsRun);
      yield* sort(from, row);
    }
    if (row < length) yield;
  }
}

/** At least `to` if there is none. */
function firstWhere(from: number, to: number, holds: (row: number) => boolean): number {
  let row = from;
  while (row < to && !holds(row)) row++;
  return row;
}

/** The first prefixes become the keys of the sorter. */
function readPrefixes(
  rows: Required<SortedRows>,
  rowIds: Int32Array,
  from: number,
  to: number,
  sorter: Sorter,
  seconds: Float64Array,
): void {
  const { packedParts } = rows;
  const values = new Array<SortValue>(packedParts + 1);
  const probe: Prefixes = { first: 0.5, second: 0.5 };
  for (let i = from; i < to; i++) {
    for (let part = 0; part <= packedParts; part++) values[part] = rows.valueAt(rowIds[i]!, part);
    setPackedPrefixes(probe, values, true, packedParts);
    sorter.rowIds[i] = i;
    sorter.keys[i] = probe.first;
    seconds[i] = probe.second;
  }
}
