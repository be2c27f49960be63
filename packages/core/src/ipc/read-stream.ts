/**
 * Reads Arrow IPC streams and files with apache-arrow 21, which needs aligned bytes and loses empty column
 * names. The caller has already validated the bytes.
 */
import { type Field, type RecordBatch, RecordBatchReader, type Schema } from "apache-arrow";
import { alignedBytes } from "../arrow/copy-buffers.ts";

export function readBatchesOf(bytes: Uint8Array): RecordBatch[] {
  const reader = RecordBatchReader.from(alignedBytes(bytes)).open();
  nameFields(reader.schema);
  return [...reader];
}

/**
 * Restores empty column names. apache-arrow omits an empty name when it writes, and reads it back as "null".
 *
 * @param schema of a reader, before its first batch
 * @internal
 */
export function nameFields(schema: Schema): void {
  // Without a schema there is nothing to name; the caller finds that there are no batches.
  for (const field of schema?.fields ?? []) nameField(field);
}

function nameField(field: Field): void {
  if ((field.name as string | null) === null) Object.assign(field, { name: "" });
  for (const child of (field.type.children ?? []) as readonly Field[]) nameField(child);
}
