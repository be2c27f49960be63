/** Turns the rows of an `append` or `upsert` into changes of single rows (TB-2, TB-3). */

import { type RecordBatch, Schema } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { checkRows } from "../arrow/check-rows.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { doRowsFit } from "../arrow/schema.ts";
import { constraintViolated, PRIMARY_KEY } from "../table/definition.ts";
import { describeKey, keyColumnIndex, keysReader } from "../table/key-column.ts";
import { conformBatch } from "../table-rules/conform.ts";
import { PendingRow, type RowResolution } from "./row-buffer.ts";
import type { Table } from "./table.ts";

/** A batch with more rows is a write of the whole table. */
export const ROW_WRITES_MAX = 4096;

/** Whether adding the rows to a copy of the table and indexing it again is cheaper than a change in place. */
export function isBulk(rows: number, tableRows: number): boolean {
  return rows > ROW_WRITES_MAX && 8 * rows >= tableRows;
}

/** The rows with exactly the columns of the table. Those of a declared table may lack optional ones. */
export function conformAppended(table: Table, batch: RecordBatch): RecordBatch {
  checkRows(batch);
  return conformBatch(table.schema, batch, table.name, { isPartial: table.definition !== undefined });
}

/** Whether a key occurs twice among the rows and those that a snapshot sees. */
export function addsDuplicate(table: Table, batch: RecordBatch, snapshot: number): boolean {
  const keys = new Set<KeyValue>();
  return keysOf(table, conformAppended(table, batch)).some(
    (key) => key !== null && (keys.size === keys.add(key).size || table.rowIdAt(key, snapshot) >= 0),
  );
}

/** @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` if two rows for a declared table have the same key */
export function checkUniqueKeys(table: Table, batch: RecordBatch): void {
  const keys = new Set<KeyValue>();
  const duplicate = keysOf(table, batch).find((key) => key !== null && keys.size === keys.add(key).size);
  if (duplicate !== undefined)
    throw constraintViolated(
      table.name,
      PRIMARY_KEY,
      describeKey(table.schema, table.keyColumns, duplicate!),
    );
}

function keysOf({ keyColumn, name }: Table, batch: RecordBatch): (KeyValue | null)[] {
  const keyAt = keysReader(batch.data.children, keyColumnIndex(batch.schema, keyColumn, name));
  return Array.from({ length: batch.numRows }, (_, row) => keyAt(row));
}

export interface BatchRows {
  readonly rows: readonly PendingRow[];
  /** The batch with all columns of the table, if that has ordered dictionaries. */
  readonly source: RecordBatch | undefined;
}

/**
 * @param isPartial whether the batch may lack columns, which then keep their values
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`; as `Table.violation` if two of the rows have the same key
 */
export function rowsOfBatch(
  table: Table,
  batch: RecordBatch,
  isPartial: boolean,
  onConflict: RowResolution,
): BatchRows {
  const { fields } = table.schema;
  let fitting = batch;
  checkRows(batch);
  if (!doRowsFit(table.schema, batch.schema)) {
    const present = fields.filter(({ name }) => !isPartial || batch.schema.names.includes(name));
    fitting = conformBatch(new Schema(present), batch, table.name, { isPartial });
  }
  const { names } = fitting.schema;
  const columns = fields.map(({ name }) => fitting.data.children[names.indexOf(name)]);
  const { types, ordered } = table.rows;
  const keys = batch.numRows > 1 ? new Set<KeyValue>() : undefined;
  const rows = Array.from({ length: batch.numRows }, (_, row) => {
    const cells = table.noCells();
    for (let i = 0; i < cells.length; i++)
      if (columns[i] !== undefined) cells[i] = types[i]!.read(columns[i]!, row);
    const key = table.primary.layout.keyOf(cells);
    if (key !== null && keys !== undefined && keys.size === keys.add(key).size)
      throw table.violation(table.primary, cells);
    return new PendingRow(key, cells, -1, onConflict);
  });
  const complete = () => fields.map(({ type }, i) => columns[i] ?? nullColumn(type, batch.numRows));
  return { rows, source: ordered && batchOfColumns(table.schema, complete()) };
}
