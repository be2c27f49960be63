/**
 * The Arrow data of the store: validating, combining and encoding record batches.
 *
 * The exports are for this project's storages and transports, as `@khonsu/core/values`. They may change in
 * any release.
 */

export { ownSchema } from "./arrow/adopt-type.ts";
export { toRecordBatch } from "./arrow/batch-input.ts";
export { checkRows } from "./arrow/checks/check-rows.ts";
export { concatWidening, doAllValuesFit, gatherRows, narrowed, withUsedValues } from "./arrow/concat.ts";
export { hasDictionaries, indexCapacity, widestSchema } from "./arrow/dictionaries/index-types.ts";
export type { KeyValue } from "./arrow/key-value.ts";
export { bufferLayoutOf, childTypes, hasLargeOffsets, someType } from "./arrow/layout.ts";
export { rangesOfSize } from "./arrow/logical-size.ts";
export { nullRowBytes } from "./arrow/null-column.ts";
export type { RowRange } from "./arrow/ranges.ts";
export { wholeRanges } from "./arrow/ranges.ts";
export { ownBatch, retypeBatch } from "./arrow/retype.ts";
export { sameSchema } from "./arrow/same-schema.ts";
export { assertRowsFit, assertSchemaFits } from "./arrow/schema.ts";
export { type Identity, identityReader } from "./arrow/value-identity.ts";
export { keysIn } from "./engine/batch-keys.ts";
export { xxHash32 } from "./ipc/checksum.ts";
export { type EncodedBatch, encodeFlatBatch } from "./ipc/flat-batch.ts";
export { readFlatStream, rememberSchema, writeFlatStream } from "./ipc/flat-stream.ts";
export { decodeForeign } from "./ipc/foreign-ipc.ts";
export { decodeBatches, decodeStream, encodeBatches } from "./ipc/ipc.ts";
export { PREFIX_BYTES, prefixBytesAt } from "./ipc/message-prefix.ts";
export { emptyBatch, readMessages } from "./ipc/read-messages.ts";
export { nameFields } from "./ipc/read-stream.ts";
export {
  bodyBytesOf,
  type Decompress,
  openMessage,
  readFooter,
  type StreamMessage,
} from "./ipc/stream-message.ts";
export { StreamWriter, writeStream } from "./ipc/stream-writer.ts";
export { addSizeBounds, fits, type SizeBounds, sizeBoundsOf } from "./table/capacity.ts";
export { fromChunks } from "./table/chunked-value.ts";
export { describeKey, keyColumnIndex } from "./table/key-column.ts";
export type { ChangedRowIds, RowTable, TableChunk, TableRow } from "./table/row-table.ts";
