/** The writes of a transaction as a difference, for a reader that has a copy of the committed rows (SQ-7). */
import type { RecordBatch, Schema } from "apache-arrow";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { doRowsFit } from "../arrow/schema.ts";
import { keysIn } from "../engine/batch-keys.ts";
import type { TableDifference } from "../engine/table-difference.ts";
import { batchOfContents } from "../engine/value.ts";
import { isSameKeyName } from "../row-codec/composite-key.ts";
import { isAddition, type MergeOperation } from "../transaction/merge-operation.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import type { TableMetadata } from "./table-metadata.ts";

/** Each read looks all written rows up, so a table with more is read whole. */
const WRITTEN_ROWS_MAX = 4096;

type Committed = Pick<TableMetadata, "keyColumn" | "schema">;

/**
 * The keys of the written rows, in the order in which new ones join the table. Undefined unless the writes
 * only change a few rows by the table's key.
 *
 * @internal
 */
export function writtenKeys(steps: MergeOperation, { keyColumn }: Committed): KeyValue[] | undefined {
  const buffer = steps.onlyRows;
  if (buffer === undefined || buffer.rows.length > WRITTEN_ROWS_MAX || buffer.mayHaveMoved) return undefined;
  if (!isSameKeyName(keyColumn, buffer.keyColumn)) return undefined;
  const keys = buffer.finalRows.map(({ key }) => key);
  return keys.includes(null) ? undefined : (keys as KeyValue[]);
}

/** Undefined unless the writes only append rows that fit a table without a key. @internal */
export function appendedDifference(steps: MergeOperation, table: Committed): TableDifference | undefined {
  const { previous, step } = steps;
  if (previous !== undefined || !isAddition(step) || (step.keyColumn ?? table.keyColumn) !== undefined)
    return undefined;
  const isUsable = step.rows.numRows <= WRITTEN_ROWS_MAX && doRowsFit(table.schema, step.rows.schema);
  return isUsable ? { updated: [], deleted: [], rows: batchOfContents(step.rows) } : undefined;
}

/**
 * @param keys the result of `writtenKeys`
 * @param positions that of each of these rows in the committed version, or -1
 * @param find gives those of the rows that exist for the transaction, in the order of the keys
 * @internal
 */
export function writtenDifference(
  keys: readonly KeyValue[],
  positions: readonly number[],
  { keyColumn, schema }: { readonly keyColumn: string; readonly schema: Schema },
  find: (keys: readonly KeyValue[]) => MaybePromise<RecordBatch | undefined>,
): MaybePromise<TableDifference> {
  const stored = [...keys.keys()]
    .filter((i) => positions[i]! >= 0)
    .sort((a, b) => positions[a]! - positions[b]!);
  const added = keys.filter((_, i) => positions[i]! < 0);
  return andThen(find([...stored.map((i) => keys[i]!), ...added]), (found) => {
    const rows = found ?? emptyBatchOf(schema);
    const present = new Set(keysIn(rows, keyColumn, ""));
    const positionsIf = (isPresent: boolean) =>
      stored.filter((i) => present.has(keys[i]!) === isPresent).map((i) => positions[i]!);
    return { updated: positionsIf(true), deleted: positionsIf(false), rows };
  });
}
