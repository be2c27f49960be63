/**
 * A spreadsheet runs a cell of CSV such as `=HYPERLINK(…)` as a formula, even if it is quoted. An apostrophe
 * before the text prevents that, so the writer adds one and the reader removes it.
 *
 * Text that already has apostrophes before such a character gets one more: `'=1` is written as `''=1`. Every
 * text therefore reads back unchanged, and one such as `'tis` is never touched.
 */
import { type Cells, MISSING } from "../text/cells.ts";

/** Some spreadsheets also accept the full-width forms of the four signs. */
const FORMULA = /^'*[=+\-@\t\r＝＋－＠]/;
const APOSTROPHE = 39;

export function escapeFormula(text: string): string {
  return FORMULA.test(text) ? `'${text}` : text;
}

export function isEscapedFormula(text: string): boolean {
  return text.startsWith("'") && FORMULA.test(text);
}

/** Moves the start of each escaped cell past its first apostrophe, and returns the number of those cells. */
export function unescapeFormulas(cells: Cells): number {
  const { bytes, first, kind, rows, start, end } = cells;
  if (!bytes.subarray(0, end[first[rows]! - 1]).includes(APOSTROPHE)) return 0;
  let count = 0;
  for (let at = 0; at < first[rows]!; at++) {
    if (kind[at] === MISSING || bytes[start[at]!] !== APOSTROPHE || !isEscapedFormula(cells.textAt(at)))
      continue;
    start[at]!++;
    count++;
  }
  return count;
}

export function unescapedNote(count: number): string {
  const cells = count === 1 ? "1 cell" : `${count} cells`;
  return `an apostrophe that keeps a spreadsheet from running text was removed from ${cells}: use --keep-apostrophes to override`;
}
