/**
 * Finds the row of a CSV file that names the columns. Titles, dates and empty lines may precede it, possibly
 * with as many cells. The types of the rows below distinguish the header from them.
 */
import { ANY, BOOL, COMMAS, isMissingWord, POINTS, TIMES, typesOf } from "./cell-types.ts";

export interface SampleRow {
  readonly cells: readonly string[];
  /** Whether each unquoted cell except the first one begins with a blank; undefined if there are none. */
  readonly isSpaced: boolean | undefined;
  /** Whether an empty line precedes the row. */
  readonly isAfterGap: boolean;
  /** Whether each cell is quoted. */
  readonly quoted: readonly boolean[];
}

/** The maximum number of rows that may precede the header. */
export const TITLE_ROWS_MAX = 20;

/**
 * @param width the most common number of cells
 * @returns the index of the row that names the columns
 */
export function findHeader(rows: readonly SampleRow[], width: number): number {
  if (isTitleOfWords(rows, width)) return 1;
  // A first row without gaps is the header even if its names are years or numbers.
  if (width < 2 || filled(rows[0]!) >= width || isNames(rows[0]!, width)) return 0;
  for (let at = 1; at < Math.min(rows.length, TITLE_ROWS_MAX); at++) {
    const titles = rows.slice(0, at);
    // Above an empty line, a note may have a label and a value.
    const isSetOff = rows[at]!.isAfterGap || filled(rows[at - 1]!) === 0;
    const cellsMax = isSetOff && width > 2 ? 2 : 1;
    if (titles.every((row) => filled(row) <= cellsMax) && isHeaderBelowTitles(rows, at, width)) return at;
    if (!isNames(rows[at]!, width)) continue;
    const isApart = rows[at]!.isAfterGap || titles.every((row) => filled(row) === 1 && row.cells.length > 1);
    return isApart || differsBelow(rows, at) ? at : 0;
  }
  return 0;
}

/** Whether a row has names that are years or dates, or names for most columns only. */
function isHeaderBelowTitles(rows: readonly SampleRow[], at: number, width: number): boolean {
  const row = rows[at]!;
  if (filled(row) < 2 || 2 * filled(row) <= width) return false;
  const { names, values } = compare(rows, at);
  return values.length === 0 ? names > 0 : areLabels(rows, at, values);
}

/** Classifies the first row. "labels" means a numeric header, which could also be a row of data. */
export function kindOfFirst(rows: readonly SampleRow[]): "header" | "labels" | "data" {
  const { names, values } = compare(rows, 0);
  if (values.length === 0) return "header";
  if (areLabels(rows, 0, values)) return names > 0 || areYears(rows[0]!, values) ? "header" : "labels";
  return names === 0 ? "data" : "labels";
}

/**
 * Compares a row with the numbers, dates and booleans below it.
 *
 * @returns how many of its cells differ from their column, and the columns in which they do not
 */
function compare(
  rows: readonly SampleRow[],
  at: number,
): { readonly names: number; readonly values: number[] } {
  const { cells, quoted } = rows[at]!;
  const values: number[] = [];
  let names = 0;
  for (const [i, cell] of cells.entries()) {
    if (!hasValue(cell)) continue;
    const below = rows.slice(at + 1).filter((row) => hasValue(row.cells[i] ?? ""));
    const kinds = below.reduce((common, row) => common & kindsOf(row.cells[i]!), ANY);
    // Without values below it, only a number or a date in a file of one line shows anything.
    if (below.length === 0 ? rows.length > 1 || !isTyped(cell) || quoted[i] : kinds === 0) continue;
    const isSetApart = quoted[i] && below.some((row) => !row.quoted[i]);
    if ((kinds & kindsOf(cell)) === 0 || isSetApart) names++;
    else values.push(i);
  }
  return { names, values };
}

/** Whether the numbers of a row are years above other values, or count the columns. */
function areLabels(rows: readonly SampleRow[], at: number, columns: readonly number[]): boolean {
  const row = rows[at]!;
  if (areYears(row, columns))
    return at === rows.length - 1 || !rows.slice(at + 1).every((below) => areYears(below, columns));
  const numbers = columns.map((i) => row.cells[i]!.trim());
  // pandas numbers columns from 0. Months and questions count from 1, after a column with a name.
  const first = numbers[0] === "0" ? 0 : 1;
  const isEnough = first === 0 ? numbers.length >= 2 : numbers.length >= 3 && columns[0]! > 0;
  return isEnough && numbers.every((number, i) => number === String(first + i));
}

function areYears({ cells }: SampleRow, columns: readonly number[]): boolean {
  return columns.every((i) => isYear(cells[i] ?? ""));
}

export function isYear(cell: string): boolean {
  return /^\s*(?:1[89]|2[01])\d\d\s*$/.test(cell);
}

/** Whether a cell can be a number, a time or a boolean, as bits. Codes such as 007 count as numbers. */
function kindsOf(cell: string): number {
  const types = /^\d+$/.test(cell) ? POINTS : typesOf(cell.trim());
  return (types & (POINTS | COMMAS) ? POINTS : 0) | (types & TIMES ? TIMES : 0) | (types & BOOL);
}

export function hasValue(cell: string): boolean {
  return cell.trim() !== "" && !isMissingWord(cell.trim());
}

/** Whether each cell is a name. The first one may be empty, as pandas writes it for its index. */
function isNames({ cells }: SampleRow, width: number): boolean {
  const named = trimmed(cells);
  return (
    named.length === width &&
    named.every((cell, i) => (cell === "" ? i === 0 : !isTyped(cell))) &&
    named.some((cell) => cell !== "")
  );
}

/** Whether the first row is a title that only happens to have enough cells, such as "Sales, north, 2024". */
function isTitleOfWords(rows: readonly SampleRow[], width: number): boolean {
  const [first, second] = rows;
  if (width < 2 || first === undefined || second === undefined || !isNames(second, width)) return false;
  return (
    first.isSpaced === true && second.isSpaced === false && !differsBelow(rows, 0) && differsBelow(rows, 1)
  );
}

/** Whether a column has a name in this row, but numbers, dates or booleans in the rows below. */
function differsBelow(rows: readonly SampleRow[], at: number): boolean {
  const below = rows.slice(at + 1);
  return rows[at]!.cells.some((name, i) => {
    const values = below.map(({ cells }) => cells[i] ?? "").filter((cell) => cell !== "");
    return !isTyped(name) && name !== "" && values.length > 0 && values.every(isTyped);
  });
}

export function isTyped(cell: string): boolean {
  return (typesOf(cell.trim()) & ANY) !== 0;
}

function filled({ cells }: SampleRow): number {
  return cells.filter((cell) => cell.trim() !== "").length;
}

/** The cells without the empty ones at the end. */
export function trimmed(cells: readonly string[]): readonly string[] {
  let end = cells.length;
  while (end > 0 && cells[end - 1]!.trim() === "") end--;
  return cells.slice(0, end);
}
