/**
 * Writes batches as CSV. Null is an empty cell, and empty text is a quoted one. Lists, structs and maps are
 * written as JSON.
 */
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { toText } from "../values/plain.ts";
import { columnReaders } from "../values/rows.ts";
import { isMissingWord } from "./cell-types.ts";
import { isTyped, isYear } from "./find-header.ts";

export interface CsvStyle {
  /** The separator. Default: a comma. */
  readonly delimiter?: string | undefined;
  /**
   * Whether to put an apostrophe before text that a spreadsheet would run, such as `=HYPERLINK(…)`. The
   * spreadsheet then treats it as text, but reading the file again returns the apostrophe too. Default:
   * false.
   */
  readonly escapesFormulas?: boolean | undefined;
}

const ROWS_A_TIME = 1024;
/**
 * Spreadsheets treat a cell that starts with one of these characters as a formula. Some of them also accept
 * the full-width forms.
 */
const FORMULA = /^[=+\-@\t\r＝＋－＠]/;
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;

export function csvHeader({ fields }: Schema, style: CsvStyle = {}): string {
  const cell = cellWriter(style);
  // Names that contain another common separator are quoted, so that a reader does not mistake it for this
  // file's separator. So are names that it would mistake for a row of data.
  const quoted = (name: string) =>
    /^[^"]*[,;\t|]/.test(cell(name)) || (isTyped(name) && !isYear(name) && !isMissingWord(name))
      ? cell(name).replace(/^[^"].*$/s, '"$&"')
      : cell(name);
  return `${fields.map(({ name }) => quoted(name)).join(style.delimiter ?? ",")}\n`;
}

/** The lines of a batch, several at a time. */
export function* csvRows(batch: RecordBatch, style: CsvStyle = {}): Generator<string> {
  const { delimiter = "," } = style;
  const cell = cellWriter(style);
  const readers = columnReaders(batch);
  for (let start = 0; start < batch.numRows; start += ROWS_A_TIME) {
    const end = Math.min(batch.numRows, start + ROWS_A_TIME);
    let lines = "";
    for (let row = start; row < end; row++) {
      for (const [i, read] of readers.entries()) {
        if (i > 0) lines += delimiter;
        const value = read(row);
        if (value !== null) lines += typeof value === "string" ? cell(value) : plain(toText(value)!, cell);
      }
      lines += "\n";
    }
    yield lines;
  }
}

/** Numbers and booleans need no quotation marks with any delimiter. JSON does. */
function plain(text: string, cell: (text: string) => string): string {
  return /^[\w.+-]*$/.test(text) ? text : cell(text);
}

/**
 * Quotes text that would otherwise be read differently, for example because of leading or trailing blanks.
 */
function cellWriter({ delimiter = ",", escapesFormulas = false }: CsvStyle): (text: string) => string {
  const special = new RegExp(
    `^$|^\\s|\\s$|["\\r\\n]|${delimiter.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}`,
    "u",
  );
  const quoted = (text: string) => (special.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  if (!escapesFormulas) return quoted;
  return (text) => quoted(FORMULA.test(text) && !NUMBER.test(text) ? `'${text}` : text);
}
