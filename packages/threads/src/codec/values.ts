/** Writes and reads the whole value of a key. A table keeps its key, definition and row ids (TH-13). */
import { type BatchValue, declaredTable, RowStore, Table, type Value } from "@khonsu/core/internal";
import { batchesOfContents, decodeDefinition, encodeDefinition } from "@khonsu/core/tables";
import { fromChunks } from "@khonsu/core/values";
import { readBatch, readBatches, writeBatch, writeBatches } from "./batches.ts";
import type { Reader, Writer } from "./bytes.ts";

export function writeValue(writer: Writer, value: Value): void {
  if (!(value instanceof Table)) {
    writeBatches(writer, batchesOfContents(value));
    return;
  }
  const { rows, keyColumn, definition } = value;
  writer.varint(0);
  // The whole batch still has the shared columns that no commit has changed.
  writeBatch(writer, rows.toBatch());
  writer.varint(rows.nextRowId);
  if (rows.nextRowId > rows.numRows) writer.blob(new Uint8Array(rows.rowIds().buffer));
  writer.text(keyColumn);
  writer.optionalText(definition && encodeDefinition(definition));
}

/** A table has no index yet. `readIndexes` may follow, or else they are built when they are first used. */
export function readValue(reader: Reader, key: string): Value {
  const chunks = readBatches(reader);
  if (chunks.length > 0) return fromChunks(chunks) as BatchValue;
  const batch = readBatch(reader);
  const nextRowId = reader.varint();
  const rows = RowStore.over(
    batch,
    nextRowId > batch.numRows ? new Int32Array(reader.blob().buffer) : undefined,
  );
  rows.nextRowId = nextRowId;
  const keyColumn = reader.text();
  const definition = reader.optionalText();
  return definition === undefined
    ? new Table(key, rows, keyColumn, undefined)
    : declaredTable(rows, decodeDefinition(definition), key);
}
