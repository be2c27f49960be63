/**
 * Prints rows as a table for a terminal. If the table is too wide, wide columns are shortened first, then the
 * middle columns are left out. Of many rows, the first and the last ones are shown. Numbers are aligned to
 * the right. Control characters are escaped, so that stored data cannot control the terminal.
 */

import { styleText } from "node:util";
import { DataType, type RecordBatch, type Schema } from "@khonsu/core/apache-arrow";
import Table from "cli-table3";
import stringWidth from "string-width";
import { printable } from "./printable.ts";
import { toText } from "./values/plain.ts";
import { columnReaders } from "./values/rows.ts";
import { typeText } from "./values/type-text.ts";

export { printable };

export interface TableOptions {
  /** The width of the terminal in columns; 0 if unknown. Default: no limit. */
  readonly width?: number | undefined;
  /** The maximum number of rows to show. Default: all. */
  readonly rowsMax?: number | undefined;
}

interface Column {
  readonly name: string;
  readonly type: string;
  readonly isNumeric: boolean;
  readonly cells: readonly string[];
}

const CELL_WIDTH_MIN = 6;
const ELLIPSIS = "…";

export function tableText(
  batch: RecordBatch,
  { width = Infinity, rowsMax = Infinity }: TableOptions = {},
): string {
  const rows = shownRows(batch.numRows, rowsMax);
  const columns = columnsOf(batch, rows);
  const { shown, widths } = fit(columns, width || Infinity);
  const table = new Table({
    head: shown.map(({ name, type }) => `${styleText("bold", name)}\n${styleText("dim", type)}`),
    colAligns: shown.map(({ isNumeric }) => (isNumeric ? "right" : "left")),
    colWidths: widths.map((cells) => cells + 2),
    style: { head: [], border: [] },
  });
  for (const [i] of rows.entries()) table.push(shown.map(({ cells }) => cells[i]!));
  return `${table.toString()}\n${summary(batch, rows.length, columns.length - shown.length)}\n`;
}

/** The indexes of the rows to show; undefined stands for omitted rows. */
function shownRows(count: number, max: number): readonly (number | undefined)[] {
  if (count <= max) return Array.from({ length: count }, (_, row) => row);
  const last = Math.floor(max / 3);
  const first = max - last;
  const head = Array.from({ length: first }, (_, row) => row);
  return [...head, undefined, ...Array.from({ length: last }, (_, i) => count - last + i)];
}

function columnsOf(batch: RecordBatch, rows: readonly (number | undefined)[]): readonly Column[] {
  const readers = columnReaders(batch);
  return batch.schema.fields.map(({ name, type }, i) => ({
    name: printable(name),
    type: typeText(type),
    isNumeric: DataType.isInt(type) || DataType.isFloat(type) || DataType.isDecimal(type),
    cells: rows.map((row) => (row === undefined ? ELLIPSIS : cellText(toText(readers[i]!(row))))),
  }));
}

function cellText(text: string | null): string {
  return text === null ? styleText("dim", "null") : printable(text);
}

/** Chooses the columns to show and their widths. A column of ellipses stands for omitted ones. */
function fit(
  columns: readonly Column[],
  width: number,
): { readonly shown: readonly Column[]; readonly widths: number[] } {
  // Each cell has a space on both sides and a line to its left. The table has one more line on the right.
  const room = (shown: readonly Column[]) => width - 3 * shown.length - 1;
  let shown = columns;
  for (let count = columns.length; count > 2 && leastWidth(shown) > room(shown);) {
    count--;
    const left = Math.ceil(count / 2);
    const gap = { name: ELLIPSIS, type: "", isNumeric: false, cells: columns[0]!.cells.map(() => ELLIPSIS) };
    shown = [...columns.slice(0, left), gap, ...columns.slice(columns.length - (count - left))];
  }
  return { shown, widths: shrink(shown.map(naturalWidth), room(shown)) };
}

function leastWidth(columns: readonly Column[]): number {
  return columns.reduce((sum, column) => sum + Math.min(CELL_WIDTH_MIN, naturalWidth(column)), 0);
}

function naturalWidth({ name, type, cells }: Column): number {
  return [name, type, ...cells].reduce((widest, text) => Math.max(widest, stringWidth(text)), 1);
}

/** Shortens the widest column repeatedly until the sum fits or all columns have their minimum width. */
function shrink(widths: number[], room: number): number[] {
  let excess = widths.reduce((sum, width) => sum + width, 0) - room;
  while (excess > 0) {
    const widest = Math.max(...widths);
    if (widest <= CELL_WIDTH_MIN) break;
    widths[widths.indexOf(widest)] = widest - 1;
    excess--;
  }
  return widths;
}

function summary({ numRows, schema }: RecordBatch, shown: number, hidden: number): string {
  const left = numRows < shown - 1 || shown > numRows ? "" : numRows > shown ? `, ${shown - 1} shown` : "";
  const columns = `${schema.fields.length} ${plural("column", schema)}${hidden > 0 ? `, ${hidden + 1} not shown` : ""}`;
  const rows = `${numRows.toLocaleString("en-US")} ${numRows === 1 ? "row" : "rows"}${left}`;
  return styleText("dim", `${rows}; ${columns}`);
}

function plural(word: string, { fields }: Schema): string {
  return fields.length === 1 ? word : `${word}s`;
}
