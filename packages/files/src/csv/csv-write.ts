/**
 * Writes batches as CSV. Null is an empty cell, and empty text is a quoted one. Lists, structs and maps are
 * written as JSON.
 */
import { DataType, type RecordBatch, type Schema } from "@khonsu/core/apache-arrow";
import { toText } from "../values/plain.ts";
import { columnReaders } from "../values/rows.ts";
import { isMissingWord } from "./cell-types.ts";
import { isTyped, isYear } from "./find-header.ts";
import { escapeFormula } from "./formulas.ts";

export interface CsvStyle {
  /** The separator. Default: a comma. */
  readonly delimiter?: string | undefined;
  /**
   * Whether to put an apostrophe before text that a spreadsheet would run, such as `=HYPERLINK(…)`. Reading
   * the file removes it again. Default: true.
   */
  readonly escapesFormulas?: boolean | undefined;
}

const ROWS_A_TIME = 1024;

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
  const writers = batch.schema.fields.map(({ type }) =>
    cellWriter(holdsText(type) ? style : { delimiter, escapesFormulas: false }),
  );
  const readers = columnReaders(batch);
  for (let start = 0; start < batch.numRows; start += ROWS_A_TIME) {
    const end = Math.min(batch.numRows, start + ROWS_A_TIME);
    let lines = "";
    for (let row = start; row < end; row++) {
      for (const [i, read] of readers.entries()) {
        if (i > 0) lines += delimiter;
        const [value, cell] = [read(row), writers[i]!];
        if (value !== null) lines += typeof value === "string" ? cell(value) : plain(toText(value)!, cell);
      }
      lines += "\n";
    }
    yield lines;
  }
}

/** Numbers, times and durations may be written with a sign too, which a spreadsheet has to see. */
function holdsText(type: DataType): boolean {
  if (DataType.isDictionary(type)) return holdsText(type.dictionary);
  const { isDate, isDecimal, isDuration, isFloat, isInt, isInterval, isTime, isTimestamp } = DataType;
  return ![isInt, isFloat, isDecimal, isDate, isTime, isTimestamp, isDuration, isInterval].some((is) =>
    is(type),
  );
}

/** Numbers and booleans need no quotation marks with any delimiter. JSON does. */
function plain(text: string, cell: (text: string) => string): string {
  return /^[\w.+-]*$/.test(text) ? text : cell(text);
}

/**
 * Quotes text that would otherwise be read differently, for example because of leading or trailing blanks.
 */
function cellWriter({ delimiter = ",", escapesFormulas = true }: CsvStyle): (text: string) => string {
  const special = new RegExp(`^$|^\\s|\\s$|["\\r\\n]|${RegExp.escape(delimiter)}`, "u");
  const quoted = (text: string) => (special.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  return escapesFormulas ? (text) => quoted(escapeFormula(text)) : quoted;
}
