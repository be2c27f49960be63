/** The rows in which a version of a table differs from an earlier one, for a reader that keeps a copy. */
import type { RecordBatch, Schema } from "apache-arrow";
import { concatWidening, withUsedValues } from "../arrow/concat.ts";
import { CHUNK_BITS, OFFSET_MASK } from "../engine/rows/chunk.ts";
import type { RowStore } from "../engine/rows/row-store.ts";
import { Rows } from "../table/rows.ts";
import { chunksOf, type StoredValue } from "../table/stored-value.ts";
import { type Step, stepOf } from "./change-history.ts";

/** Positions count the rows of the earlier version, and ascend. The other rows keep their order. */
export interface TableDifference {
  readonly updated: readonly number[];
  readonly deleted: readonly number[];
  /** The new values of the updated rows, followed by the rows that were added at the end. */
  readonly rows: RecordBatch;
}

/** A transaction's view of a table, without its rows. */
export interface TableVersion {
  /** Undefined if the transaction has written the table. */
  readonly version: number | undefined;
  readonly schema: Schema;
  /** Undefined if it is unknown, or if reading the whole table costs less. */
  readonly difference: TableDifference | undefined;
}

/** Larger differences are not reported: this many rows, and a quarter of the table. */
const ROWS_ALWAYS = 64;
const CHANGED_SHARE = 0.25;

export function isWorthSending(changedRows: number, tableRows: number): boolean {
  return changedRows <= ROWS_ALWAYS + tableRows * CHANGED_SHARE;
}

const storeNumbers = new WeakMap<object, number>();
let stores = 0;

/**
 * Records that a reader has seen a value, and compares it with a version that it has seen before.
 *
 * @param store identifies the store or replica. One batch can be a value of several.
 * @param version undefined if the value is not committed
 */
export function differenceSince(
  store: object,
  key: string,
  value: StoredValue,
  version: number | undefined,
  since: number | undefined,
): TableDifference | undefined {
  if (!storeNumbers.has(store)) storeNumbers.set(store, ++stores);
  const labelOf = (each: number) => `${storeNumbers.get(store)} ${each} ${key}`;
  const last = stepOf(value, value instanceof Rows ? value.places : value.numRows);
  const isOutdated = since !== undefined && since !== version;
  const difference = isOutdated ? differenceOf(value, last, labelOf(since)) : undefined;
  if (version !== undefined) last.label = labelOf(version);
  return difference;
}

function differenceOf(value: StoredValue, last: Step, label: string): TableDifference | undefined {
  const changed = new Set<number>();
  let first: Step | undefined = last;
  for (; first !== undefined && first.label !== label; first = first.before)
    for (const rowId of first.changed) changed.add(rowId);
  if (first === undefined) return undefined;
  const end = first.nextRowId;
  if (!isWorthSending(changed.size + last.nextRowId - end, value.numRows)) return undefined;
  if (!(value instanceof Rows)) return { updated: [], deleted: [], rows: rowsFrom(value, end) };
  return differenceOfRows(value.store(), changed, end);
}

/** @param changed the ids of the rows that were replaced or deleted, and maybe of some that were added */
export function differenceOfRows(
  rows: RowStore,
  changed: Iterable<number>,
  addedFrom: number,
): TableDifference {
  const rowIds = [...changed].filter((rowId) => rowId < addedFrom).sort((a, b) => a - b);
  const [updated, deleted, present]: [number[], number[], number[]] = [[], [], []];
  for (const [i, position] of positionsOf(rows, rowIds).entries()) {
    const isPresent = rows.has(rowIds[i]!);
    (isPresent ? updated : deleted).push(position + deleted.length);
    if (isPresent) present.push(rowIds[i]!);
  }
  for (let rowId = addedFrom; rowId < rows.nextRowId; rowId++) if (rows.has(rowId)) present.push(rowId);
  return { updated, deleted, rows: rows.batchOfRows(present.map((rowId) => rows.row(rowId))) };
}

/** For each of the ascending row ids, the number of rows with a lower one. */
function positionsOf(rows: RowStore, rowIds: readonly number[]): number[] {
  const numbers = rows.chunkNumbers();
  let [passed, before] = [0, 0];
  let offsets: ArrayLike<number> | undefined;
  let within = 0;
  return rowIds.map((rowId) => {
    for (; passed < numbers.length && numbers[passed]! < rowId >>> CHUNK_BITS; passed++) {
      before += rows.chunks[numbers[passed]!]!.numRows;
      [offsets, within] = [undefined, 0];
    }
    if (numbers[passed] !== rowId >>> CHUNK_BITS) return before;
    offsets ??= rows.chunks[numbers[passed]!]!.offsets();
    while (within < offsets.length && offsets[within]! < (rowId & OFFSET_MASK)) within++;
    return before + within;
  });
}

function rowsFrom(value: StoredValue, position: number): RecordBatch {
  const chunks = chunksOf(value);
  const parts: RecordBatch[] = [];
  let start = 0;
  for (const chunk of chunks) {
    if (start + chunk.numRows > position)
      parts.push(chunk.slice(Math.max(position - start, 0), chunk.numRows));
    start += chunk.numRows;
  }
  return withUsedValues(parts.length === 0 ? chunks[0]!.slice(0, 0) : concatWidening(parts));
}
