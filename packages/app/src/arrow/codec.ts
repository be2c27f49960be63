/** The bytes of Arrow values in arguments and results. This is the only part of a client that needs Arrow. */
import { type RecordBatch, Table } from "@khonsu/core/apache-arrow";
import { decodeForeign, encodeBatches, toRecordBatch } from "@khonsu/core/values";

export function encode(value: RecordBatch | Table): Uint8Array {
  return encodeBatches([toRecordBatch(value)]);
}

export function decodeBatch(bytes: Uint8Array): RecordBatch {
  return decodeForeign(bytes);
}

export function decodeTable(bytes: Uint8Array): Table {
  return new Table(decodeForeign(bytes));
}
