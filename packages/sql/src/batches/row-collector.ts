/** Copies ranges of rows from several batches into one. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { concatWidening, gatherRows, type RowRange } from "@khonsu/core/values";

/** Each range is an object in the heap, so scattered rows are copied after this many. */
const RANGES_MAX = 4096;

export class RowCollector {
  readonly #batches: readonly RecordBatch[];
  /** The position after the last row of each batch. */
  readonly #ends: number[] = [];
  readonly #copied: RecordBatch[] = [];
  readonly #ranges: RowRange[] = [];
  /** The batches that `#ranges` refer to, with their numbers there. The others may have many dictionaries. */
  readonly #sources = new Map<RecordBatch, number>();
  /** The rows added last, which the next ones may continue. */
  #from = 0;
  #to = 0;

  /** @param batches at least one */
  constructor(batches: readonly RecordBatch[]) {
    this.#batches = batches;
    for (const { numRows } of batches) this.#ends.push((this.#ends.at(-1) ?? 0) + numRows);
  }

  /** Positions count through all batches, and `to` is exclusive. */
  add(from: number, to: number): void {
    if (from === to) return;
    if (from !== this.#to) {
      this.#endRange();
      this.#from = from;
    }
    this.#to = to;
  }

  /** Consecutive rows of one batch are not copied. */
  finish(): RecordBatch {
    this.#endRange();
    if (this.#ranges.length === 0) return this.#batches[0]!.slice(0, 0);
    return concatWidening([...this.#copied, this.#takeRanges()]);
  }

  #endRange(): void {
    while (this.#from < this.#to) {
      if (this.#ranges.length === RANGES_MAX) this.#copied.push(this.#takeRanges());
      const index = this.#batchAt(this.#from);
      const [batch, end] = [this.#batches[index]!, this.#ends[index]!];
      if (!this.#sources.has(batch)) this.#sources.set(batch, this.#sources.size);
      const length = Math.min(end, this.#to) - this.#from;
      this.#ranges.push({
        source: this.#sources.get(batch)!,
        start: this.#from - end + batch.numRows,
        length,
      });
      this.#from += length;
    }
  }

  #batchAt(position: number): number {
    let [low, high] = [0, this.#ends.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#ends[middle]! <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #takeRanges(): RecordBatch {
    const [ranges, sources] = [this.#ranges.splice(0), [...this.#sources.keys()]];
    this.#sources.clear();
    const first = sources[0]!;
    if (ranges.length > 1) return gatherRows(first, sources, ranges);
    const { start, length } = ranges[0]!;
    return length === first.numRows ? first : first.slice(start, start + length);
  }
}
