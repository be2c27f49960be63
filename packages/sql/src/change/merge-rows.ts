/** Puts the rows that a change returns into the rows of its table. */
import { concatBatches } from "@khonsu/core";
import { batchOfColumns } from "@khonsu/core/tables";
import { concatWidening, narrowed } from "@khonsu/core/values";
import { type RecordBatch, Schema } from "apache-arrow";

/** A slice takes more than a kilobyte of heap, so scattered rows are combined after this many. */
const SLICES_MAX = 1024;

/** The rows at these positions, in this order. */
export function takeRows(batches: readonly RecordBatch[], positions: readonly number[]): RecordBatch {
  const isAll = batches.length === 1 && batches[0]!.numRows === positions.length;
  if (isAll && positions.every((position, i) => position === i)) return batches[0]!;
  const combined: RecordBatch[] = [];
  const parts: RecordBatch[] = [];
  for (let i = 0; i < positions.length; ) {
    if (parts.length >= SLICES_MAX) combined.push(concatBatches(parts.splice(0)));
    let end = i + 1;
    while (end < positions.length && positions[end] === positions[end - 1]! + 1) end++;
    parts.push(...slices(batches, positions[i]!, positions[end - 1]! + 1));
    i = end;
  }
  return parts.length === 0 ? batches[0]!.slice(0, 0) : concatBatches([...combined, ...parts]);
}

function* slices(batches: readonly RecordBatch[], from: number, to: number): Generator<RecordBatch> {
  let start = 0;
  for (const batch of batches) {
    const end = start + batch.numRows;
    if (end > from && start < to)
      yield batch.slice(Math.max(from - start, 0), Math.min(to - start, batch.numRows));
    if (end >= to) return;
    start = end;
  }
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
  const combined: RecordBatch[] = [];
  const parts: RecordBatch[] = [];
  let done = 0;
  for (let i = 0; i < positions.length; ) {
    if (parts.length >= SLICES_MAX) combined.push(concatWidening(parts.splice(0)));
    const start = positions[i]!;
    let end = i + 1;
    while (positions[end] === start + end - i) end++;
    if (start > done) parts.push(current.slice(done, start));
    parts.push(rows.slice(i, end));
    done = start + end - i;
    i = end;
  }
  if (done < current.numRows) parts.push(current.slice(done, current.numRows));
  return parts.length === 0 ? current : narrowed(concatWidening([...combined, ...parts]));
}

export function removeRows(current: RecordBatch, positions: readonly number[]): RecordBatch {
  const removed = new Set(positions);
  const rest: number[] = [];
  for (let row = 0; row < current.numRows; row++) if (!removed.has(row)) rest.push(row);
  return narrowed(takeRows([current], rest));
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
