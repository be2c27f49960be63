/**
 * The first rows of a table, for as long as their keys count up like their row ids. Most tables number their
 * rows that way. Such a row is found by a subtraction, and needs no entry in the hash index.
 */
import type { KeyValue } from "../../arrow/key-value.ts";

export class ConsecutiveKeys {
  /** Invariant: each existing row with a lower id has the key `rowId + offset`. */
  end = 0;
  offset = 0;

  copy(): ConsecutiveKeys {
    return Object.assign(new ConsecutiveKeys(), this);
  }

  /** The id that a row with this key has if it is among these rows, or -1. The row may have been deleted. */
  rowIdOf(key: KeyValue): number {
    if (this.end === 0 || !Number.isSafeInteger(key)) return -1;
    const rowId = (key as number) - this.offset;
    return rowId >= 0 && rowId < this.end ? rowId | 0 : -1;
  }

  /** Includes a row if its key fits. All existing rows with lower ids must be included already. */
  extend(rowId: number, key: KeyValue | null): boolean {
    if (!Number.isSafeInteger(key)) return false;
    const offset = (key as number) - rowId;
    if (this.end === 0 && Number.isSafeInteger(offset)) this.offset = offset;
    if (offset !== this.offset) return false;
    this.end = rowId + 1;
    return true;
  }
}
