/** The rows in which a version of a table differs from an earlier one, for a reader that keeps a copy. */
import type { RecordBatch, Schema } from "apache-arrow";
import { concatWidening, withUsedValues } from "../arrow/concat.ts";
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
  const isAsked = since !== undefined && since !== version;
  const difference = isAsked ? differenceOf(value, last, labelOf(since)) : undefined;
  if (version !== undefined) last.label = labelOf(version);
  return difference;
}

function differenceOf(value: StoredValue, last: Step, label: string): TableDifference | undefined {
  const changed = new Set<number>();
  let first: Step | undefined = last;
  for (; first !== undefined && first.label !== label; first = first.before)
    for (const place of first.changed) changed.add(place);
  if (first === undefined) return undefined;
  const end = first.places;
  if (!isWorthSending(changed.size + last.places - end, value.numRows)) return undefined;
  if (!(value instanceof Rows)) return { updated: [], deleted: [], rows: rowsFrom(value, end) };
  const places = [...changed].filter((place) => place < end).sort((a, b) => a - b);
  const [updated, deleted, present]: [number[], number[], number[]] = [[], [], []];
  for (const [i, position] of value.positionsOf(places).entries()) {
    const isPresent = value.has(places[i]!);
    (isPresent ? updated : deleted).push(position + deleted.length);
    if (isPresent) present.push(places[i]!);
  }
  for (let place = end; place < value.places; place++) if (value.has(place)) present.push(place);
  return { updated, deleted, rows: withUsedValues(value.rowsAt(present)) };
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
