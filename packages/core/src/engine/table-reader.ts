/** A table as one transaction sees it, and the rows that it finds there. */

import type { RecordBatch } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import { type Cell, type CellRow, withMissingCells } from "../cells/cell.ts";
import { keyValueOf, type RowKey } from "../row-codec/row-key.ts";
import type { SortValue } from "../table/sort-value.ts";
import type { HiddenRuns } from "./hidden-runs.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import type { PendingRow, RowBuffer } from "./row-buffer.ts";
import { newRowOf } from "./sql-defaults.ts";
import type { Table } from "./table.ts";

export interface TableReader {
  readonly table: Table;
  readonly snapshot: number;
  readonly buffer: RowBuffer | undefined;
  /** The same object for all reads of an index by one transaction. */
  hiddenRunsOf(index: RowIndex): HiddenRuns;
}

/** The id of a row that the table holds as the reader sees it, or else its cells. */
export type Found = number | CellRow;

export function cellsOf({ rows }: Table, found: Found): CellRow {
  return typeof found === "number" ? rows.row(found) : found;
}

/** @param wanted the positions that the caller uses, or undefined for all. Other cells may be missing. */
export function someCells(table: Table, found: Found, wanted: readonly number[] | undefined): CellRow {
  if (typeof found !== "number" || wanted === undefined) return cellsOf(table, found);
  const cells = new Array<Cell>(table.schema.fields.length);
  for (let i = 0; i < wanted.length; i++) cells[wanted[i]!] = table.rows.cell(found, wanted[i]!);
  return cells;
}

export function batchOfFound({ table }: Pick<TableReader, "table">, found: readonly Found[]): RecordBatch {
  const { rows } = table;
  // AV-24: own rows, and those of an old snapshot, may have values that the ordered dictionaries lack.
  const others = found.filter((row) => typeof row !== "number");
  const ordered = others.length === 0 ? rows.ordered : rows.ordered?.with([rows.batchOfCells(others)]);
  return rows.batchOfRows(
    found.map((row) => cellsOf(table, row)),
    ordered,
  );
}

export function rowKeyOf({ primary }: Table, found: Found): RowKey | null {
  return typeof found === "number" ? primary.rowKeyAt(found) : primary.layout.rowKeyOf(found);
}

/** `rowKeyOf` as a primitive. */
export function keyOf(table: Table, found: Found): KeyValue | null {
  return keyValueOf(rowKeyOf(table, found));
}

export function entryOf(table: Table, index: number, found: Found): SortValue[] {
  const each = table.indexes[index]!;
  return typeof found === "number" ? each.entryAt(found) : each.layout.entryOf(found);
}

/** A buffered row that is not deleted, with the cells that it keeps from the table. */
export function completeRow({ table, snapshot }: TableReader, { rowKey: key, cells }: PendingRow): CellRow {
  if (!cells!.includes(undefined)) return cells as CellRow;
  const found = key === null ? undefined : table.rowAt(key, snapshot);
  if (found === undefined) return newRowOf(cells!, table.schema);
  return withMissingCells(cells!, cellsOf(table, found)) as CellRow;
}
