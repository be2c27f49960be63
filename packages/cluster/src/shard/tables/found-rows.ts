/** Encodes the rows that a read has found. A batch without rows takes longer to encode than to find a row. */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { emptyBatchOf } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";

const encodedColumns = new WeakMap<Schema, Uint8Array>();

export function encodedColumnsOf(schema: Schema): Uint8Array {
  if (!encodedColumns.has(schema)) encodedColumns.set(schema, encodeBatches([emptyBatchOf(schema)]));
  return encodedColumns.get(schema)!;
}

/** @param schema of the table */
export function encodeFound(rows: RecordBatch, schema: Schema): Uint8Array {
  // Even a batch without rows has the values of ordered dictionaries (AV-24).
  const isBare = rows.numRows === 0 && rows.metadata.size === 0 && schema.dictionaries.size === 0;
  return isBare ? encodedColumnsOf(schema) : encodeBatches([rows]);
}
