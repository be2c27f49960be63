/** Splits a batch by encoded size. Only programs written for an earlier release use this. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { encodeBatches, withUsedValues } from "@khonsu/core/values";

/** If both halves keep more than this share of the bytes, splitting further gains nothing. */
const SHARED = 0.9;

/**
 * The rows of `batch` in order, in batches of up to `bytesMax` encoded bytes. A single row may be larger, and
 * so may rows whose size is mostly shared, such as the values of an ordered dictionary.
 *
 * @deprecated A transaction uploads a large value in pieces automatically.
 */
export function piecesOf(batch: RecordBatch, bytesMax: number = 2 ** 19): readonly RecordBatch[] {
  return split(batch, encodeBatches([batch]).length, bytesMax);
}

function split(batch: RecordBatch, bytes: number, bytesMax: number): readonly RecordBatch[] {
  if (bytes <= bytesMax || batch.numRows < 2) return [batch];
  const middle = batch.numRows >> 1;
  const halves = [batch.slice(0, middle), batch.slice(middle)].map((slice) => {
    const half = withUsedValues(slice);
    return { half, size: encodeBatches([half]).length };
  });
  if (halves.every(({ size }) => size > bytes * SHARED)) return [batch];
  return halves.flatMap(({ half, size }) => split(half, size, bytesMax));
}
