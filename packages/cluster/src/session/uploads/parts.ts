/** Encodes rows as parts that fit into a piece of an upload or a frame of a backup. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { encodeBatches, withUsedValues } from "@khonsu/core/values";

export interface EncodedPart {
  readonly bytes: Uint8Array;
  /** The position of the part's first row in the batch. */
  readonly start: number;
}

/**
 * The rows in order, in at least one part. Parts have about `targetBytes`. Only a part with a single row has
 * more than `bytesMax`.
 */
export function* encodeParts(
  batch: RecordBatch,
  targetBytes: number,
  bytesMax: number,
): Generator<EncodedPart, void, undefined> {
  // A slice of a larger batch overstates its size, so the estimate follows the encoded parts.
  let rows = Math.max(1, Math.floor((batch.numRows * targetBytes) / Math.max(1, batch.data.byteLength)));
  let start = 0;
  do {
    // A table shares the memory of a part only from a multiple of its own chunk size, a power of two.
    const step = 2 ** Math.max(0, Math.floor(Math.log2(rows)) - 2);
    const length = Math.min(rows - (rows % step), batch.numRows - start);
    const slice = length === batch.numRows ? batch : batch.slice(start, start + length);
    // The first part carries the order of all values of an ordered dictionary.
    const bytes = encodeBatches([withUsedValues(slice, { keepsOrdered: start === 0 })]);
    rows = Math.max(1, Math.min(8 * length, Math.floor((length * targetBytes) / bytes.length)));
    if (bytes.length > bytesMax && length > 1) continue;
    yield { bytes, start };
    start += length;
  } while (start < batch.numRows);
}
