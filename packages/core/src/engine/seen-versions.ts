/**
 * The rows in which an immutable value differs from a version that a reader has seen and keeps a copy of. A
 * table that changes in place has its history instead (`table-difference.ts`).
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { concatWidening, withUsedValues } from "../arrow/concat.ts";
import { memoize } from "../arrow/memoize.ts";
import { type Step, stepOf } from "../table/change-history.ts";
import type { RowStore } from "./rows/row-store.ts";
import { differenceOfRows, isWorthSending, type TableDifference } from "./table-difference.ts";
import { type BatchValue, batchesOfContents } from "./value.ts";

/** A transaction's view of a table, without its rows. */
export interface TableVersion {
  /** The committed version. */
  readonly version: number;
  readonly schema: Schema;
  /** Undefined if it is unknown, or if reading the whole table costs less. */
  readonly difference: TableDifference | undefined;
  /** How the transaction's writes change the committed version; undefined if it has made none. */
  readonly own?: TableDifference | undefined;
  /** The rows of the committed version; undefined if the transaction now sees a later one. */
  committed(): Promise<readonly RecordBatch[] | undefined>;
}

/** An immutable table whose rows have ids, as a shard has it. */
interface RowsWithIds {
  readonly numRows: number;
  /** The number of row ids that were given out. */
  readonly places: number;
  store(): RowStore;
}

let stores = 0;
const numberOf = memoize((_store: object) => ++stores);

/**
 * Records that a reader has seen a value, and compares it with a version that it has seen before.
 *
 * @param store identifies the store or replica. One batch can be a value of several.
 * @param version undefined if the value is not committed
 */
export function differenceSince(
  store: object,
  key: string,
  value: BatchValue | RowsWithIds,
  version: number | undefined,
  since: number | undefined,
): TableDifference | undefined {
  const labelOf = (each: number) => `${numberOf(store)} ${each} ${key}`;
  const last = stepOf(value, "places" in value ? value.places : value.numRows);
  const isOutdated = since !== undefined && since !== version;
  const difference = isOutdated ? differenceOf(value, last, labelOf(since)) : undefined;
  if (version !== undefined) last.label = labelOf(version);
  return difference;
}

function differenceOf(
  value: BatchValue | RowsWithIds,
  last: Step,
  label: string,
): TableDifference | undefined {
  const changed = new Set<number>();
  let first: Step | undefined = last;
  for (; first !== undefined && first.label !== label; first = first.before)
    for (const rowId of first.changed) changed.add(rowId);
  if (first === undefined) return undefined;
  const end = first.nextRowId;
  if (!isWorthSending(changed.size + last.nextRowId - end, value.numRows)) return undefined;
  if (!("places" in value)) return { updated: [], deleted: [], rows: rowsFrom(value, end) };
  return differenceOfRows(value.store(), changed, end);
}

function rowsFrom(value: BatchValue, position: number): RecordBatch {
  const chunks = batchesOfContents(value);
  const parts: RecordBatch[] = [];
  let start = 0;
  for (const chunk of chunks) {
    if (start + chunk.numRows > position)
      parts.push(chunk.slice(Math.max(position - start, 0), chunk.numRows));
    start += chunk.numRows;
  }
  return withUsedValues(parts.length === 0 ? chunks[0]!.slice(0, 0) : concatWidening(parts));
}
