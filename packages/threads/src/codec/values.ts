/** Writes and reads the whole value of a key. A table keeps its key and its definition. */
import { decodeDefinition, tableBy, withDefinition } from "@khonsu/core/tables";
import { chunksOf, fromChunks, keyColumnOf, type Rows, type StoredValue, toBatch } from "@khonsu/core/values";
import { readBatch, writeBatch } from "./batches.ts";
import type { Reader, Writer } from "./bytes.ts";

export function writeValue(writer: Writer, value: StoredValue): void {
  const keyColumn = keyColumnOf(value);
  // The chunks of a table are slices. Its whole batch still has the shared columns that no commit changed.
  const chunks = keyColumn === undefined ? chunksOf(value) : [toBatch(value)];
  writer.integer(chunks.length);
  for (const chunk of chunks) writeBatch(writer, chunk);
  writer.value(keyColumn ?? null);
  if (keyColumn !== undefined) writer.value((value as Rows).definition ?? null);
}

/** The indexes of a table are built when they are first used. */
export function readValue(reader: Reader, key: string): StoredValue {
  const rows = fromChunks(Array.from({ length: reader.integer() }, () => readBatch(reader)));
  const keyColumn = reader.value() as string | null;
  if (keyColumn === null) return rows;
  const definition = reader.value() as string | null;
  return definition === null
    ? tableBy(rows, keyColumn, key)
    : withDefinition(rows, decodeDefinition(definition), key);
}
