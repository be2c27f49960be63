/** Objects of the oldest apache-arrow that Khonsu accepts, which the project installs beside its own. */
import { createRequire } from "node:module";
import { encodeBatches, someType, writeStream } from "@khonsu/core/values";
import { type DataType, Field, type RecordBatch, Schema, Type } from "apache-arrow";

const older = createRequire(import.meta.url)("older-arrow") as typeof import("apache-arrow");

const NEWER_TYPES = [Type.BinaryView, Type.Utf8View, Type.LargeList];

const isNewer = (type: DataType) => someType(type, ({ typeId }) => NEWER_TYPES.includes(typeId));

/** The type itself if that version lacks it. */
export function olderType(type: DataType): DataType {
  if (isNewer(type)) return type;
  return older.tableFromIPC(writeStream([], new Schema([new Field("c", type)]))).schema.fields[0]!.type;
}

/** The batch itself if that version lacks one of its types. */
export function olderBatch(batch: RecordBatch): RecordBatch {
  if (batch.schema.fields.some(({ type }) => isNewer(type))) return batch;
  return older.tableFromIPC(encodeBatches([batch])).batches[0]!;
}
