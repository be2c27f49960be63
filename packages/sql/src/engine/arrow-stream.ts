/** Schemas and rows as Arrow streams, on both sides of the process boundary. */

import { type RecordBatch, type Schema, type Table, tableFromIPC } from "@khonsu/core/apache-arrow";
import { batchForIpc } from "@khonsu/core/internal";
import {
  nameFields,
  readFlatStream,
  rememberSchema,
  writeFlatStream,
  writeStream,
} from "@khonsu/core/values";

/** Below this size, apache-arrow takes longer to write or read a schema than the engine takes to run. */
const SMALL_BYTES_MAX = 2 ** 16;

export function schemaBytes(schema: Schema): Uint8Array {
  return writeStream([], schema);
}

export function schemaFrom(bytes: Uint8Array): Schema {
  return readTable(bytes).schema;
}

export function batchBytes(batch: RecordBatch): Uint8Array {
  const isSmall = batch.data.byteLength <= SMALL_BYTES_MAX;
  const flat = isSmall ? writeFlatStream([batch]) : undefined;
  return flat ?? writeStream([batchForIpc(batch)]);
}

/** @returns the batch of a stream that `batchBytes` made */
export function batchFrom(bytes: Uint8Array): RecordBatch {
  return tableFrom(bytes).batches[0]!;
}

export function tableFrom(bytes: Uint8Array): Pick<Table, "schema" | "batches"> {
  if (bytes.length > SMALL_BYTES_MAX) return readTable(bytes);
  const batches = readFlatStream(bytes);
  if (batches !== undefined) return { schema: batches[0]!.schema, batches };
  const table = readTable(bytes);
  if (table.numRows > 0) rememberSchema(bytes, table.batches[0]!.schema);
  return table;
}

/** The members of `row(1, 2)` have empty names. */
function readTable(bytes: Uint8Array): Table {
  const table = tableFromIPC(bytes);
  nameFields(table.schema);
  return table;
}
