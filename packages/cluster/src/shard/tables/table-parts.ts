/** Splits the rows of a table into its `table` chunks. All replicas must get the same number of parts. */
import { encodeBatches, gatherRows, rangesOfSize, withUsedValues } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";

export interface TablePart {
  /** A result of `encodeBatches`. */
  readonly rows: Uint8Array;
  /** The logical size of the rows in bytes; 0 in the parts of earlier feature versions. */
  readonly size: number;
}

/** The logical size of a part in bytes, unless it is a single row. It is part of the feature version. */
const PART_BYTES = 2 ** 17;
/** The number of rows in a part before `WIDENING_VERSION`. */
const RELEASED_PART_ROWS = 4096;

/** TX-42: parts that are bounded in bytes. Each has only the dictionary values that it needs. */
export function partsBySize(table: RecordBatch): TablePart[] {
  return rangesOfSize(table, PART_BYTES).map(({ bytes, length, start }) => {
    // The first part carries the order of all values of an ordered dictionary.
    const rows = withUsedValues(table.slice(start, start + length), { keepsOrdered: start === 0 });
    return { rows: encodeBatches([rows]), size: bytes };
  });
}

/**
 * The parts that nodes before `WIDENING_VERSION` create.
 *
 * @param carrier has dictionary values that the parts keep although no row uses them
 */
export function partsByRows(table: RecordBatch, carrier: RecordBatch | undefined): TablePart[] {
  const { numRows } = table;
  const rows = carrier === undefined || numRows === 0 ? table : withValuesOf(carrier, table);
  const parts: TablePart[] = [];
  for (let at = 0; at === 0 || at < numRows; at += RELEASED_PART_ROWS) {
    parts.push({ rows: encodeBatches([rows.slice(at, at + RELEASED_PART_ROWS)]), size: 0 });
  }
  return parts;
}

function withValuesOf(carrier: RecordBatch, table: RecordBatch): RecordBatch {
  const used = withUsedValues(table, { keepsOrdered: false });
  return gatherRows(used, [carrier, used], [{ source: 1, start: 0, length: used.numRows }]);
}
