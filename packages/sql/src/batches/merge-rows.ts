/** Puts the rows that a change returns into the rows of its table. */

import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { batchOfColumns, finish, type Steps } from "@khonsu/core/tables";
import { narrowed } from "@khonsu/core/values";
import { RowCollector } from "./row-collector.ts";
import { eachUpTo } from "./slices.ts";

/** The rows at these positions, in this order. */
export function takeRows(batches: readonly RecordBatch[], positions: ArrayLike<number>): RecordBatch {
  return finish(takingRows(batches, positions));
}

export function* takingRows(
  batches: readonly RecordBatch[],
  positions: ArrayLike<number>,
): Steps<RecordBatch> {
  const taken = new RowCollector(batches);
  yield* eachUpTo(positions.length, (i) => taken.add(positions[i]!, positions[i]! + 1));
  return taken.finish();
}

/** Rows as they are after a change, each once, with their positions in the table. */
export interface ChangedRows {
  /** Ascending. */
  readonly positions: readonly number[];
  readonly rows: RecordBatch;
  /** The same rows before. Both batches share the columns that were not assigned. */
  readonly old: RecordBatch;
}

/** The distinct positions in ascending order, and the index of the last occurrence of each. */
export function* ordering(positions: ArrayLike<number>): Steps<[order: number[], last: number[]]> {
  let [low, high] = [Number.POSITIVE_INFINITY, -1];
  yield* eachUpTo(positions.length, (i) => {
    low = Math.min(low, positions[i]!);
    high = Math.max(high, positions[i]!);
  });
  // A sort could not pause.
  const counts = new Int32Array(Math.max(0, high - low + 1));
  yield* eachUpTo(positions.length, (i) => {
    counts[positions[i]! - low] = i + 1;
  });
  const [order, last]: [number[], number[]] = [[], []];
  yield* eachUpTo(counts.length, (i) => {
    if (counts[i] === 0) return;
    order.push(low + i);
    last.push(counts[i]! - 1);
  });
  return [order, last];
}

/**
 * @param positions of the changed rows; a row may have been changed several times
 * @param changed the new values of some columns
 */
export function* changingRows(
  batches: readonly RecordBatch[],
  positions: ArrayLike<number>,
  changed: RecordBatch,
): Steps<ChangedRows> {
  const [order, lastChanges] = yield* ordering(positions);
  const taken = yield* takingRows(batches, order);
  // A column that has another type object than its field would be copied again for the new rows.
  const old = batchOfColumns(taken.schema, taken.data.children);
  return { positions: order, rows: withColumns(old, yield* takingRows([changed], lastChanges)), old };
}

export function* replacingRows(
  current: RecordBatch,
  { positions, rows }: Omit<ChangedRows, "old">,
): Steps<RecordBatch> {
  const { numRows } = current;
  const merged = new RowCollector([current, rows]);
  let done = 0;
  yield* eachUpTo(positions.length, (i) => {
    merged.add(done, positions[i]!);
    merged.add(numRows + i, numRows + i + 1);
    done = positions[i]! + 1;
  });
  merged.add(done, numRows);
  return narrowed(merged.finish());
}

/** @param positions ascending */
export function* removingRows(current: RecordBatch, positions: readonly number[]): Steps<RecordBatch> {
  const rest = new RowCollector([current]);
  let done = 0;
  yield* eachUpTo(positions.length, (i) => {
    rest.add(done, positions[i]!);
    done = positions[i]! + 1;
  });
  rest.add(done, current.numRows);
  return narrowed(rest.finish());
}

/** The batch with the columns of `changed` in place of those with the same names. */
export function withColumns(batch: RecordBatch, changed: RecordBatch): RecordBatch {
  const { schema } = batch;
  const found = schema.fields.map((field) =>
    changed.schema.fields.findIndex(({ name }) => name === field.name),
  );
  const children = found.map((at, i) => (at < 0 ? batch.data.children[i]! : changed.data.children[at]!));
  // The dictionary of a changed column may have a different index type.
  const fields = found.map((at, i) => (at < 0 ? schema.fields[i]! : changed.schema.fields[at]!));
  const isSame = fields.every(({ type }, i) => type === schema.fields[i]!.type);
  return batchOfColumns(isSame ? schema : new Schema(fields, schema.metadata), children);
}
