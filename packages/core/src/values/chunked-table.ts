/** Builds a declared table from the chunks of a value without combining them (UP-7). */
import type { RecordBatch } from "apache-arrow";
import { hasDictionaries } from "../arrow/index-types.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import type { TableDefinition } from "../table/definition.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { Rows } from "./rows.ts";
import { fromChunks } from "./stored-value.ts";
import { withDefinition } from "./table-writes.ts";

/** Smaller chunks are combined, because each takes at least one chunk of the table. */
const SHARED_BYTES_MIN = 2 ** 14;

/** The definition is not verified. @throws KhonsuError as thrown by `withDefinition` @internal */
export function tableOfChunks(
  chunks: readonly RecordBatch[],
  definition: TableDefinition,
  key: string,
): Rows {
  const { schema } = chunks[0]!;
  const bytes = chunks.reduce((sum, { data }) => sum + data.byteLength, 0);
  const isShared =
    chunks.length > 1 && !hasDictionaries(schema) && bytes >= SHARED_BYTES_MIN * (chunks.length - 1);
  const rows = isShared
    ? Rows.overAll(chunks, keyColumnIndex(schema, keyNameOf(definition.key), key), key)
    : fromChunks(chunks);
  return withDefinition(rows, definition, key);
}
