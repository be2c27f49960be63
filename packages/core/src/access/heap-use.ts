/** The heap that work on many rows needs. A transaction inside a node must not exhaust it (TX-54). */

/** @internal */
export interface HeapGuard {
  /** @throws `KHONSU_STORAGE_FULL` if the heap lacks that room */
  checkHeap(bytes: number): void;
}

/** The bytes for each item, rounded up from measurements. @internal */
export const HEAP_BYTES = {
  /** The position of a changed row, in the lists and sets that order them. */
  orderedPosition: 80,
  /** A cell that was read, and then its value in an object. */
  cell: 80,
  /** A key in the lists and sets that compare the keys of batches. */
  comparedKey: 100,
  /** A key while rows are mapped by their keys. */
  mappedKey: 250,
  /** A deleted row, until its transaction is sent to a shard. */
  deletion: 400,
} as const;

/** The heap that rows take when they are read. @param bytes their size in a batch @internal */
export function heapOfRows(rows: number, columns: number, bytes: number): number {
  return rows * (1 + columns) * HEAP_BYTES.cell + bytes;
}
