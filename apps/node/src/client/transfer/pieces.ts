/** Splits a part of an import by bytes, so that each piece fits into one transaction. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { encodeBatches, rangesOfSize, withUsedValues } from "@khonsu/core/values";

/** The rows that a part or a piece writes, by key. */
export type Part = ReadonlyMap<string, RecordBatch>;

export interface Piece {
  readonly part: Part;
  /** The position in the whole part at which the piece ends. See `lengthOf`. */
  readonly end: number;
}

/** An upper bound on the size of a write, excluding its key and its rows. */
const WRITE_BYTES = 128;

/** Positions in a part count its rows, key by key. A key without rows counts as one. */
export function lengthOf(batches: Iterable<RecordBatch>): number {
  let length = 0;
  for (const { numRows } of batches) length += Math.max(1, numRows);
  return length;
}

/** The rows starting at position `from`, in pieces of about `bytesMax`. A single row may be larger. */
export function* piecesOf(part: Part, from: number, bytesMax: number): Generator<Piece, void, undefined> {
  let piece = new Map<string, RecordBatch>();
  let [bytes, end] = [0, 0];
  for (const [key, batch] of part) {
    const skipped = Math.min(Math.max(0, from - end), lengthOf([batch]));
    end += skipped;
    if (skipped === lengthOf([batch])) continue;
    for (const [rows, size] of slicesOf(skipped === 0 ? batch : batch.slice(skipped), bytesMax)) {
      const added = size + WRITE_BYTES + 3 * key.length;
      if (piece.has(key) || (piece.size > 0 && bytes + added > bytesMax)) {
        yield { part: piece, end };
        [piece, bytes] = [new Map(), 0];
      }
      piece.set(key, rows);
      bytes += added;
      end += lengthOf([rows]);
    }
  }
  if (piece.size > 0) yield { part: piece, end };
}

function* slicesOf(batch: RecordBatch, bytesMax: number): Generator<readonly [RecordBatch, number]> {
  const size = encodeBatches([batch]).length;
  if (size <= bytesMax) {
    yield [batch, size];
    return;
  }
  // Every slice has the schema and the whole dictionaries, unless these are reduced.
  const shared = encodeBatches([batch.slice(0, 1)]).length;
  for (const { start, length, bytes } of rangesOfSize(batch, 0.75 * bytesMax)) {
    const slice = batch.slice(start, start + length);
    yield shared > bytesMax / 8 ? [withUsedValues(slice), bytesMax] : [slice, bytes + shared];
  }
}
