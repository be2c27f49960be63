/**
 * Weighs the changes that a reader of an old state keeps in memory, against the table itself. Once they weigh
 * more, a copy of the table costs less (RW-16).
 */
import { estimatedBytes } from "../rows/row-bytes.ts";
import type { RowStore } from "../rows/row-store.ts";

/** A chain is not cut before it has this many rows and commits. */
const WEIGHT_MIN = 4096;
/** Cells of this size weigh as much as a row. */
const BYTES_PER_WEIGHT = 256;

export class ChainWeight {
  #weight = 0;
  /** That of the table's bytes. Undefined until the chain is long. */
  #ofTableBytes: number | undefined = undefined;

  /** @param count of rows and commits */
  add(count: number, bytes: number): void {
    this.#weight += count + bytes / BYTES_PER_WEIGHT;
  }

  exceeds(rows: RowStore): boolean {
    const excess = this.#weight - WEIGHT_MIN - rows.numRows;
    if (excess < 0) return false;
    // The bytes count too, because later writes copy the columns that a copy of the table shares.
    this.#ofTableBytes ??= estimatedBytes(rows) / BYTES_PER_WEIGHT;
    return excess >= this.#ofTableBytes;
  }

  reset(): void {
    this.#weight = 0;
    this.#ofTableBytes = undefined;
  }
}
