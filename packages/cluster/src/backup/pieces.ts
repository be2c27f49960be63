/**
 * Divides the rows of a large value. A value that has grown by appends may be larger than a transaction may
 * be, so a restore writes it in pieces.
 */
import { encodeBatches, withUsedValues } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";

/** A piece fits into a transaction with the smallest limit that a node may have. */
export const PIECE_BYTES = 2 ** 19;
/** If half of the rows takes more than this share, most bytes are shared, such as an ordered dictionary. */
const SHARED = 0.9;

/**
 * The rows of `batch` in order, in batches of up to `bytesMax` encoded bytes. Only a single row, or the first
 * rows if they have a large ordered dictionary, may have more.
 */
export function piecesOf(batch: RecordBatch, bytesMax = PIECE_BYTES): readonly RecordBatch[] {
  return divided(batch, encodeBatches([batch]).length, bytesMax, true);
}

/** @param isFirst the first piece keeps all values of ordered dictionaries, and with them their order */
function divided(
  batch: RecordBatch,
  bytes: number,
  bytesMax: number,
  isFirst: boolean,
): readonly RecordBatch[] {
  if (bytes <= bytesMax || batch.numRows < 2) return [batch];
  const middle = batch.numRows >> 1;
  const halves = [batch.slice(0, middle), batch.slice(middle)].map((slice, i) => {
    const half = withUsedValues(slice, { keepsOrdered: isFirst && i === 0 });
    return { half, size: encodeBatches([half]).length };
  });
  if (halves.every(({ size }) => size > bytes * SHARED)) return [batch];
  return halves.flatMap(({ half, size }, i) => divided(half, size, bytesMax, isFirst && i === 0));
}
