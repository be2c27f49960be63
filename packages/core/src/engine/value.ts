/** The value of a key in an embedded store: a batch, a list of chunks, or a table that changes in place. */
import { Table as ArrowTable, type RecordBatch } from "apache-arrow";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { ChunkedValue, type PlainValue } from "../table/chunked-value.ts";
import type { TableDefinition } from "../table/definition.ts";
import { RowStore } from "./rows/row-store.ts";
import { isTableBy, Table } from "./table.ts";

export type { PlainValue };

export type Value = PlainValue | Table;

/** The rows of a value as of a snapshot. They must be read before the next commit. */
export type Contents = PlainValue | RowStore;

/** A snapshot that contains every commit. */
export const NEWEST = Number.POSITIVE_INFINITY;

export function contentsOf(value: Value, snapshot: number): Contents {
  return value instanceof Table ? value.rowsAt(snapshot) : value;
}

export function batchOfContents(contents: Contents): RecordBatch {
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

const tablesOfBatch = new WeakMap<RecordBatch, Table>();

/**
 * The value as a table by a key column, for reading. A batch gives the same table each time, so that it is
 * indexed once.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`, `KHONSU_INVALID_BATCH`
 */
export function tableBy(value: Value, keyColumn: string, name: string, snapshot: number): Table {
  if (isTableBy(value, keyColumn)) return value;
  const batch = batchOfValue(value, snapshot);
  let table = tablesOfBatch.get(batch);
  if (table === undefined || table.name !== name || table.keyColumn !== keyColumn) {
    // Cells are read without a check of their bounds (AV-3).
    if (!(value instanceof Table)) checkRows(batch);
    table = new Table(name, RowStore.over(batch), keyColumn, undefined);
    tablesOfBatch.set(batch, table);
  }
  return table;
}
