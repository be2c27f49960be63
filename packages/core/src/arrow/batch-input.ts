/**
 * Converts a caller's batch or table into one validated batch of this copy of apache-arrow. Nothing is copied
 * unless a table has several chunks.
 */
import { type Data, RecordBatch, Schema, Table, Vector } from "apache-arrow";
import { isKhonsuError, KhonsuError } from "../errors.ts";
import { adoptSchema, isForeignBatch, ownSchema } from "./adopt-type.ts";
import { emptyBatchOf } from "./batch-of-columns.ts";
import { checkBatch, checkSchema, invalid, isChecked } from "./checks/check-batch.ts";
import { concatBatches } from "./concat.ts";
import { adoptBatch } from "./retype.ts";

/**
 * The input as one checked batch. The check takes O(columns), and O(1) for a batch that has been checked
 * before.
 *
 * A batch of this copy of apache-arrow is returned unchanged. A batch from another copy is wrapped again over
 * the same buffers; copies recognise each other's objects from apache-arrow 21.2 on.
 *
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if it is neither a batch nor a table, or has no columns,
 * duplicate column names, or a column whose length differs from the batch's
 * @internal
 */
export function toRecordBatch(input: RecordBatch | Table): RecordBatch {
  if (isChecked(input)) return input as RecordBatch;
  if (RecordBatch.isRecordBatch(input)) return checkedBatch(input);
  if (Table.isTable(input)) return fromTable(input);
  throw new KhonsuError(
    "KHONSU_INVALID_BATCH",
    `Cannot take ${describeInput(input)}: expected a RecordBatch or a Table of apache-arrow 21.2 or newer`,
  );
}

function checkedBatch(batch: RecordBatch): RecordBatch {
  if (batch.numRows === 0 && batch.data.children.some(isIncomplete)) return withoutRows(batch.schema);
  const own = isForeignBatch(batch) ? adopt(batch) : batch;
  checkBatch(own);
  return own;
}

function fromTable(table: Table): RecordBatch {
  const batches = table.batches.map(checkedBatch);
  if (batches.length > 0) return concatBatches(batches);
  return withoutRows(table.schema);
}

/** Without rows, apache-arrow leaves out a column's children, or puts a vector in the place of its data. */
function isIncomplete(column: Data | undefined): boolean {
  if (column === undefined || Vector.isVector(column)) return true;
  return column.children.length < (column.type.children?.length ?? 0) || column.children.some(isIncomplete);
}

function withoutRows({ fields, metadata }: Schema): RecordBatch {
  const schema = ownSchema(new Schema(fields, metadata));
  checkSchema(schema);
  return emptyBatchOf(schema);
}

/** Any failure here means that the batch is broken, because it has not been checked yet. */
function adopt(batch: RecordBatch): RecordBatch {
  try {
    return adoptBatch(batch, adoptSchema(batch.schema));
  } catch (cause) {
    if (isKhonsuError(cause)) throw cause;
    throw invalid("it comes from another copy of apache-arrow and is incomplete", cause);
  }
}

function describeInput(input: unknown): string {
  if (input === null || typeof input !== "object") return String(input);
  return `an object of class ${input.constructor?.name ?? "null"}`;
}
