/** Splits the rows of a table into its `table` chunks. The parts depend only on the values of the rows. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { encodeBatches, rangesOfSize, withUsedValues } from "@khonsu/core/values";

export interface TablePart {
  /** A result of `encodeBatches`. */
  readonly rows: Uint8Array;
  /** The logical size of the rows in bytes; 0 in the parts of earlier feature versions. */
  readonly size: number;
}

/** The logical size of a part in bytes, unless it is a single row. It is part of the feature version. */
const PART_BYTES = 2 ** 17;

/**
 * TX-42: parts that are bounded in bytes. Each has only the dictionary values that it needs.
 *
 * @param isFirst whether these are the first rows of the table
 */
export function partsBySize(table: RecordBatch, isFirst: boolean): TablePart[] {
  return rangesOfSize(table, PART_BYTES).map(({ bytes, length, start }) => {
    // The first part carries the order of all values of an ordered dictionary.
    const rows = withUsedValues(table.slice(start, start + length), { keepsOrdered: isFirst && start === 0 });
    return { rows: encodeBatches([rows]), size: bytes };
  });
}
