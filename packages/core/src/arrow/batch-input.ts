/**
 * Converts a caller's batch or table into one validated batch of this copy of apache-arrow. Nothing is copied
 * unless a table has several chunks.
 */
import { type Data, type RecordBatch, Schema, type Table } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { isRecordBatch, isTable, isVector } from "../value-kinds.ts";
import { ownSchema } from "./adopt-type.ts";
import { emptyBatchOf } from "./batch-of-columns.ts";
import { checkBatch, checkSchema, isChecked } from "./checks/check-batch.ts";
import { concatBatches } from "./concat.ts";
import { ownBatch } from "./retype.ts";

/**
 * The input as one checked batch. The check takes O(columns), and O(1) for a batch that has been checked
 * before.
 *
 * A batch of this copy of apache-arrow is returned unchanged. A batch from another copy is wrapped again over
 * the same buffers.
 *
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if it is neither a batch nor a table, or has no columns,
 * duplicate column names, or a column whose length differs from the batch's
 * @internal
 */
export function toRecordBatch(input: RecordBatch | Table): RecordBatch {
  if (isChecked(input)) return input as RecordBatch;
  if (isRecordBatch(input)) return checkedBatch(input);
  if (isTable(input)) return fromTable(input);
  throw new KhonsuError(
    "KHONSU_INVALID_BATCH",
    `Cannot take ${describeInput(input)}: expected a RecordBatch or a Table of apache-arrow 21 or newer`,
  );
}

function checkedBatch(batch: RecordBatch): RecordBatch {
  if (batch.numRows === 0 && batch.data.children.some(isIncomplete)) return withoutRows(batch.schema);
  const own = ownBatch(batch);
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
  if (column === undefined || isVector(column)) return true;
  return column.children.length < (column.type.children?.length ?? 0) || column.children.some(isIncomplete);
}

function withoutRows({ fields, metadata }: Schema): RecordBatch {
  const schema = ownSchema(new Schema(fields, metadata));
  checkSchema(schema);
  return emptyBatchOf(schema);
}

function describeInput(input: unknown): string {
  if (input === null || typeof input !== "object") return String(input);
  return `an object of class ${input.constructor?.name ?? "null"}`;
}
