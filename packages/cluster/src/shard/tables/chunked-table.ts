/** Builds a declared table from the chunks of a value without combining them (UP-7). */
import { keyNameOf, type TableDefinition, tableBy, withDefinition } from "@khonsu/core/tables";
import { fromChunks, hasDictionaries, type Rows } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";

/** A table copies the rows of smaller chunks one by one, which takes longer than combining the chunks. */
const SHARED_BYTES_MIN = 2 ** 18;

/** The definition is not verified. @throws KhonsuError as thrown by `withDefinition` */
export function tableOfChunks(
  chunks: readonly RecordBatch[],
  definition: TableDefinition,
  key: string,
): Rows {
  const [first, ...others] = chunks as [RecordBatch, ...RecordBatch[]];
  const bytes = chunks.reduce((sum, { data }) => sum + data.byteLength, 0);
  const isShared = !hasDictionaries(first.schema) && bytes >= SHARED_BYTES_MIN * others.length;
  const rows = isShared
    ? others.reduce(
        (table, chunk) => table.append(chunk, key),
        tableBy(first, keyNameOf(definition.key), key),
      )
    : fromChunks(chunks);
  return withDefinition(rows, definition, key);
}
