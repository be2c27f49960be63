/** Converts the rows of a batch to plain objects. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { batchForIpc } from "@khonsu/core/internal";
import type { PlainRow } from "./build-batch.ts";
import { type Reader, readerOf } from "./read-value.ts";

/**
 * One reader for each column. Batches whose buffers apache-arrow reads wrongly, such as sliced unions, are
 * rebuilt first.
 */
export function columnReaders(batch: RecordBatch): readonly Reader[] {
  return batchForIpc(batch).data.children.map(readerOf);
}

export function* rowsOf(batch: RecordBatch): Generator<PlainRow> {
  const names = batch.schema.fields.map(({ name }) => name);
  const readers = columnReaders(batch);
  for (let row = 0; row < batch.numRows; row++) {
    yield Object.fromEntries(names.map((name, i) => [name, readers[i]!(row)]));
  }
}
