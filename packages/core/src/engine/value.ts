/** The value of a key in an embedded store: a batch, a list of chunks, or a table that changes in place. */
import { Table as ArrowTable, type RecordBatch } from "apache-arrow";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { heldBytes } from "../row-codec/stored-rows.ts";
import { type Step, stepOf } from "../table/change-history.ts";
import { type BatchValue, ChunkedValue } from "../table/chunked-value.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { Steps } from "../table/steps.ts";
import { estimatedBytes } from "./rows/row-bytes.ts";
import { RowStore } from "./rows/row-store.ts";
import { isTableBy, Table } from "./table.ts";

export type { BatchValue };

export type Value = BatchValue | Table;

/** The rows of a value as of a snapshot. They must be read before the next commit. */
export type Contents = BatchValue | RowStore;

/** A snapshot that contains every commit. */
export const NEWEST = Number.POSITIVE_INFINITY;

export function contentsOf(value: Value, snapshot: number): Contents {
  return value instanceof Table ? value.rowsAt(snapshot) : value;
}

export function batchOfContents(contents: RecordBatch | { toBatch(): RecordBatch }): RecordBatch {
  // A failing `instanceof` walks the prototypes, which would slow the read of every batch.
  return "data" in contents ? contents : contents.toBatch();
}

export function batchOfValue(value: Value, snapshot: number): RecordBatch {
  return batchOfContents(contentsOf(value, snapshot));
}

/** At least one. */
export function batchesOfContents(contents: Contents): readonly RecordBatch[] {
  if (contents instanceof RowStore) return contents.batches();
  return contents instanceof ChunkedValue ? contents.chunks() : [contents];
}

export function arrowTableOf(contents: Contents): ArrowTable {
  const batches = contents instanceof RowStore ? contents.batchesToScan() : batchesOfContents(contents);
  return new ArrowTable(batches[0]!.schema, [...batches]);
}

export function definitionOf(value: Value | undefined): TableDefinition | undefined {
  return value instanceof Table ? value.definition : undefined;
}

/** By the step of the value in its history, which leads to the versions that it has grown from. */
const tablesOfValues = new WeakMap<Step, Table>();

/**
 * The value as a table by a key column, for reading. A value gives the same table each time, so that it is
 * indexed once. After an append, only the new rows are indexed.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`, `KHONSU_INVALID_BATCH`
 */
export function tableBy(value: Value, keyColumn: string, name: string, snapshot: number): Table {
  if (isTableBy(value, keyColumn)) return value;
  const plain = value instanceof Table ? batchOfValue(value, snapshot) : value;
  const step = stepOf(plain, plain.numRows);
  const isWanted = (table: Table | undefined): table is Table =>
    table?.name === name && table.keyColumn === keyColumn;
  let table = tablesOfValues.get(step);
  if (isWanted(table)) return table;
  const shorter = plain instanceof ChunkedValue ? takeShorterTable(step) : undefined;
  if (isWanted(shorter) && shorter.rows.ordered === undefined) {
    table = extended(shorter, (plain as ChunkedValue).chunksFrom(shorter.numRows));
  } else {
    const batch = batchOfContents(plain);
    // Cells are read without a check of their bounds (AV-3).
    if (!(value instanceof Table)) checkRows(batch);
    table = new Table(name, RowStore.over(batch), keyColumn, undefined);
  }
  tablesOfValues.set(step, table);
  return table;
}

/**
 * Indexes the rows by a key column, in steps.
 *
 * @throws KhonsuError as `tableBy`; `KHONSU_KEY_COLUMN_DUPLICATE` if two rows have the same key
 * @internal
 */
export function indexingKeys(value: BatchValue, keyColumn: string, name: string): Steps<void> {
  return tableBy(value, keyColumn, name, NEWEST).primary.build();
}

/** The table of the last version that has one, if rows were only appended since. */
function takeShorterTable(step: Step): Table | undefined {
  for (let each = step; each.before !== undefined && each.changed.length === 0; each = each.before) {
    const table = tablesOfValues.get(each.before);
    if (tablesOfValues.delete(each.before)) return table;
  }
  return undefined;
}

/** The index moves to the result. A reader that still uses `shorter` builds it again. */
function extended(shorter: Table, added: readonly RecordBatch[]): Table {
  const table = new Table(shorter.name, shorter.rows.copy(), shorter.keyColumn, undefined);
  for (const batch of added) checkRows(batch);
  table.primary.takeFrom(shorter.primary, new Set());
  for (const batch of added) table.rows.append(batch);
  // The next lookup builds the index again, and reports the duplicate.
  if (!table.primary.addFrom(shorter.numRows)) table.primary.clear();
  return table;
}

/**
 * About the bytes of a value that stay in memory only for those who keep it, once `next` has replaced it.
 *
 * @param isDerived whether `next` was computed from it
 */
export function replacedBytes(value: Value, next: Value | undefined, isDerived: boolean): number {
  // A table copies the columns that it shares with its predecessor when it writes them.
  if (value instanceof Table) return estimatedBytes(value.rows);
  if (isDerived && next instanceof ChunkedValue)
    return value instanceof ChunkedValue ? value.unsharedBytes : 0;
  if (!(value instanceof ChunkedValue)) return heldBytes(value);
  return value.chunks().reduce((sum, chunk) => sum + heldBytes(chunk), 0);
}
