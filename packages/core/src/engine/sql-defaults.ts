/**
 * The constant defaults that SQL defines (TB-30). They are in the metadata of their fields and not among the
 * rules, so that clients of every release can use their tables. A new row gets one wherever it would
 * otherwise get a null, so a write need not know whether its row is new.
 */
import type { Data, Field, Schema } from "apache-arrow";
import { memoize } from "../arrow/memoize.ts";
import type { Cell, CellRow, Cells } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { SQL_DEFAULT } from "../table/table-change.ts";
import { cellOfSqlText } from "./cells/sql-text.ts";

/** Undefined if the column has none. */
export function sqlDefaultOf(field: Field): Cell | undefined {
  return field.metadata.has(SQL_DEFAULT) ? parsed(field).cell : undefined;
}

const parsed = memoize((field: Field) => ({ cell: cellOfSqlText(field, field.metadata.get(SQL_DEFAULT)!) }));

/** The positions of the columns that have one. @internal */
export const sqlDefaultPositions: (schema: Schema) => readonly number[] = memoize(({ fields }) =>
  fields.flatMap((field, position) => (sqlDefaultOf(field) === undefined ? [] : [position])),
);

/** The cells of a new row, with defaults or nulls for those that it lacks. */
export function newRowOf(cells: Cells, { fields }: Schema): CellRow {
  return cells.map((cell, i) => (cell === undefined ? (sqlDefaultOf(fields[i]!) ?? null) : cell));
}

/** The default of a column for some rows. @internal */
export function sqlDefaultColumn(field: Field, rows: number): Data | undefined {
  const cell = sqlDefaultOf(field);
  return cell === undefined ? undefined : cellTypeOf(field.type).build(new Array<Cell>(rows).fill(cell));
}
