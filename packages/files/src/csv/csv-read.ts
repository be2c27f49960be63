/**
 * Reads CSV as RecordBatches. An empty cell is null, and a quoted empty cell is empty text. The separator,
 * the header, and the form of numbers and dates are detected from the file.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type Cells, MISSING } from "../text/cells.ts";
import type { Judgement } from "../text/column-plan.ts";
import type { FindLayout, Layout, Pool } from "../text/layout.ts";
import { readTable } from "../text/read-table.ts";
import { RowFault } from "../text/row-fault.ts";
import { type TextOptions, type TextSource, wantedNames } from "../text/text-options.ts";
import { ColumnTypes } from "./column-types.ts";
import { CsvScanner, type Quoting } from "./csv-scanner.ts";
import { type CsvOptions, type Dialect, findDialect, quotingsOf } from "./dialect.ts";
import { TITLE_ROWS_MAX } from "./find-header.ts";
import { unescapeFormulas } from "./formulas.ts";
import { settleTypes } from "./settle-types.ts";
import { findUnitRow, type UnitRow, unitRowNote } from "./unit-row.ts";

/**
 * @param name the file's name in messages
 * @returns at least one batch, which may be empty
 * @throws FileError `KHONSU_FILE_INVALID` with the line
 */
export function readCsv(
  source: TextSource,
  name: string,
  options: TextOptions = {},
): AsyncGenerator<RecordBatch, void, undefined> {
  return readTable(source, name, options, csvLayout(options));
}

/** @param isQuotingGiven whether `options.quoting` comes from the caller, and not from a failed attempt */
export function csvLayout(options: CsvOptions, isQuotingGiven = options.quoting !== undefined): FindLayout {
  return (start, isWhole) => new CsvLayout(findDialect(start, isWhole, options), options, isQuotingGiven);
}

const QUOTING_NOTES: Partial<Record<Quoting, string>> = {
  backslash: "a backslash was read as the escape character for quotation marks: use --quoting to override",
  none: "quotation marks were read as text, since they do not enclose cells: use --quoting to override",
};

class CsvLayout implements Layout {
  readonly isRectangular = true;
  readonly from: number;
  readonly line: number;
  readonly names: readonly string[];
  readonly headerLine: number;
  readonly unescape: Layout["unescape"];
  readonly unescapedNames: number;
  readonly #dialect: Dialect;
  readonly fallback: FindLayout | undefined;
  readonly #options: CsvOptions;
  readonly #notes: readonly (string | undefined)[];
  readonly #columns: readonly ColumnTypes[];
  /** The columns of this file, and of the others that share its conventions. */
  #pooled: ReadonlyMap<string, ColumnTypes>;
  #nullRowLine: number | undefined;
  #unitRow: UnitRow | undefined;
  #isFirstBlock = true;

  constructor(dialect: Dialect, options: CsvOptions, isQuotingGiven: boolean) {
    this.#dialect = dialect;
    this.#options = options;
    this.from = dialect.from;
    this.line = dialect.line;
    this.names = dialect.names;
    this.headerLine = dialect.headerLine;
    this.unescape = options.keepApostrophes === true ? undefined : unescapeFormulas;
    this.unescapedNames = dialect.unescapedNames;
    this.#columns = dialect.names.map(() => new ColumnTypes(options.dates));
    this.#pooled = new Map(this.names.map((name, i) => [name, this.#columns[i]!]));
    const { delimiter, quoting } = dialect.form;
    const quotings = isQuotingGiven ? [] : quotingsOf(delimiter);
    const next = quotings[quotings.indexOf(quoting) + 1];
    this.fallback = next && csvLayout({ ...options, delimiter, quoting: next }, false);
    this.#notes = [dialect.note, isQuotingGiven ? undefined : QUOTING_NOTES[quoting]];
  }

  newScanner(): CsvScanner {
    const { form, names } = this.#dialect;
    const { table } = this.#options;
    if (table === undefined) return new CsvScanner(form);
    // A sheet quotes all text, including the empty result of a formula.
    const isSheet = form.quoting === "json";
    return new CsvScanner(form, (areQuoted) =>
      table.keepsBlankRow(names, isSheet ? [] : names.filter((_, i) => areQuoted[i])),
    );
  }

  look(cells: Cells): void {
    for (const [i, column] of this.#columns.entries()) column.add(cells, i);
    if (this.names.length > 1) this.#nullRowLine ??= findNullRow(cells);
    if (this.#isFirstBlock && this.headerLine > 0) this.#unitRow = findUnitRow(cells, this.names);
    this.#isFirstBlock = false;
  }

  check(cells: Cells): void {
    const width = this.names.length;
    const { first, start, end, rows } = cells;
    for (let row = 0; row < rows; row++) {
      const count = first[row + 1]! - first[row]!;
      if (count === width) continue;
      let filled = count;
      // Separators at the end of a line do not start another column.
      while (filled > width && start[first[row]! + filled - 1]! >= end[first[row]! + filled - 1]!) filled--;
      if (filled === width) continue;
      const text = JSON.stringify(cells.textAt(first[row]!).slice(0, 40));
      const line = cells.lineOf(row);
      const isHeaderKnown = wantedNames(this.#options).some((name) => this.names.includes(name));
      const mayBeTitle = this.#options.headerLine === undefined && line <= TITLE_ROWS_MAX && !isHeaderKnown;
      const advice = mayBeTitle ? `. If line ${this.headerLine || 1} is a title, use --header-line` : "";
      throw new RowFault(
        line,
        `it has ${filled} cells but the header has ${width}; the first one is ${text}${advice}`,
      );
    }
  }

  share({ csv }: Pool): void {
    const { delimiter, quoting } = this.#dialect.form;
    const kind = quoting === "json" ? "sheet" : delimiter;
    const pooled = csv.getOrInsertComputed(kind, () => new Map<string, ColumnTypes>());
    for (const [name, column] of this.#pooled) {
      if (pooled.has(name)) pooled.get(name)!.merge(column);
      else pooled.set(name, column);
    }
    this.#pooled = pooled;
  }

  judge(): readonly Judgement[] {
    const { decimal, dates, schema, onNote } = this.#options;
    for (const note of this.#notes) if (note !== undefined) onNote?.(note);
    if (this.#nullRowLine !== undefined)
      onNote?.(`lines with only separators, such as line ${this.#nullRowLine}, were read as rows of nulls`);
    // With a schema no column stays text for lack of a type.
    const given = { decimal, dates, onNote: schema === undefined ? onNote : undefined };
    if (this.#unitRow !== undefined) given.onNote?.(unitRowNote(this.#unitRow));
    const judged = settleTypes(this.#pooled, this.#dialect.form.delimiter, given, this.#unitRow?.units);
    return this.names.map((name) => judged.get(name)!);
  }
}

/**
 * The first line without values. Spreadsheets leave such lines behind, but only a table with a key can do
 * without them, because a row of nulls is exported in the same way.
 */
function findNullRow(cells: Cells): number | undefined {
  const { first, kind, rows } = cells;
  for (let row = 0; row < rows; row++) {
    let at = first[row]!;
    while (at < first[row + 1]! && kind[at] === MISSING) at++;
    if (at === first[row + 1]) return cells.lineOf(row);
  }
  return undefined;
}
