/** Puts the rows that a change returns into the rows of its table. */

import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { batchOfColumns } from "@khonsu/core/tables";
import { narrowed } from "@khonsu/core/values";
import { RowCollector } from "./row-collector.ts";

/** The rows at these positions, in this order. */
export function takeRows(batches: readonly RecordBatch[], positions: readonly number[]): RecordBatch {
  const taken = new RowCollector(batches);
  for (const position of positions) taken.add(position, position + 1);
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

/**
 * @param positions of the changed rows; a row may have been changed several times
 * @param changed the new values of some columns
 */
export function changedRows(
  batches: readonly RecordBatch[],
  positions: readonly number[],
  changed: RecordBatch,
): ChangedRows {
  const count = positions.length;
  // Sorting numbers that hold both parts is several times faster than a map and a comparison function.
  const sorted = new Float64Array(count).map((_, i) => positions[i]! * count + i).sort();
  const order: number[] = [];
  const lastChanges: number[] = [];
  for (const each of sorted) {
    const position = Math.floor(each / count);
    if (order.at(-1) !== position) order.push(position);
    lastChanges[order.length - 1] = each - position * count;
  }
  const taken = takeRows(batches, order);
  // A column that has another type object than its field would be copied again for the new rows.
  const old = batchOfColumns(taken.schema, taken.data.children);
  return { positions: order, rows: withColumns(old, takeRows([changed], lastChanges)), old };
}

export function replaceRows(
  current: RecordBatch,
  { positions, rows }: Omit<ChangedRows, "old">,
): RecordBatch {
  const { numRows } = current;
  const merged = new RowCollector([current, rows]);
  let done = 0;
  for (const [i, position] of positions.entries()) {
    merged.add(done, position);
    merged.add(numRows + i, numRows + i + 1);
    done = position + 1;
  }
  merged.add(done, numRows);
  return narrowed(merged.finish());
}

/** @param positions ascending */
export function removeRows(current: RecordBatch, positions: readonly number[]): RecordBatch {
  const rest = new RowCollector([current]);
  let done = 0;
  for (const position of positions) {
    rest.add(done, position);
    done = position + 1;
  }
  rest.add(done, current.numRows);
  return narrowed(rest.finish());
}

/** The batch with the columns of `changed` in place of those with the same names. */
function withColumns(batch: RecordBatch, changed: RecordBatch): RecordBatch {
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
