/**
 * Detects the dialect of a CSV file from its beginning: the separator, the line with the column names, and
 * the first row of data.
 */
import { type Cells, countLines, MISSING, RAW } from "../text/cells.ts";
import { RowFault } from "../text/row-fault.ts";
import type { Beginning } from "../text/scanner.ts";
import { type TextOptions, wantedNames } from "../text/text-options.ts";
import { matchNames } from "../values/column-names.ts";
import { type CsvForm, CsvScanner, type Quoting } from "./csv-scanner.ts";
import { findHeader, isTyped, kindOfFirst, type SampleRow, trimmed } from "./find-header.ts";
import { isEscapedFormula } from "./formulas.ts";

const DELIMITERS = [",", ";", "\t", "|"];
const ROWS_LOOKED_AT = 200;
const SPACE = 32;
/** Excel may write this first line to name the separator. */
const SEPARATOR_LINE = /^"?sep=(.)"?\r?(?:\n|$)/i;
const NOTES = {
  header: undefined,
  labels:
    "its first line has numbers and was read as the header: pass --header-line 0 if it is a row of data",
  data: "its first line was read as a row of data: pass --header-line 1 if it is the header",
};

export interface CsvOptions extends Omit<TextOptions, "quoting"> {
  readonly quoting?: Quoting | undefined;
}

export interface Dialect extends Beginning {
  readonly form: CsvForm;
  /** The column names, which are unique. */
  readonly names: readonly string[];
  /** How many of them have lost the apostrophe of an escaped formula. */
  readonly unescapedNames: number;
  /** The line that contains the names; 0 if there is none. */
  readonly headerLine: number;
  /** The assumption about the first line, if it was in doubt. */
  readonly note: string | undefined;
}

interface Sample {
  readonly form: CsvForm;
  readonly rows: readonly SampleRow[];
  /** The total number of rows in the bytes; `rows` holds the first ones. */
  readonly count: number;
  /** The index of the row that names the columns. */
  readonly header: number;
  /** The number of columns with a name or a value. */
  readonly width: number;
  /** The share of rows that have the most common number of cells. */
  readonly regularity: number;
  /** The beginning and the end of the header line. */
  readonly from: number;
  readonly to: number;
}

/**
 * @param start the first bytes of the file
 * @param isWhole whether these are all its bytes
 * @throws RowFault
 */
export function findDialect(start: Buffer, isWhole: boolean, options: CsvOptions): Dialect {
  const [line = "", declared] = SEPARATOR_LINE.exec(start.toString("latin1", 0, 16)) ?? [];
  const delimiter = options.delimiter ?? declared;
  const text = start.subarray(line.length);
  const sample =
    delimiter === undefined
      ? bestSample(text, isWhole, options)
      : sampleOf(text, isWhole, delimiter, options);
  if (sample === undefined) throw new RowFault(0, "it has no header line: it is empty");
  const known = wantedNames(options);
  const isCertain =
    sample.header > 0 || matchNames(sample.rows[0]!.cells, known).some((cell) => known.includes(cell));
  const kind = options.headerLine !== undefined || isCertain ? "header" : kindOfFirst(sample.rows);
  const isNamed = options.headerLine !== 0 && kind !== "data";
  // A sheet quotes all text, so its quotation marks do not show that the blanks around a name are intended.
  const nameOf = (cell: string): string =>
    options.quoting === "json" && !known.includes(cell) ? cell.trim() : cell;
  const written = isNamed ? sample.rows[sample.header]!.cells.map(nameOf) : [];
  const isEscaped = (cell: string): boolean => options.keepApostrophes !== true && isEscapedFormula(cell);
  const cells = written.map((cell) => (isEscaped(cell) ? cell.slice(1) : cell));
  if (isNamed && hasRowNames(sample)) cells.unshift("");
  // Without a header, the columns of a schema from the user are in the order of the file.
  const isByPosition =
    !isNamed && options.schema !== undefined && options.schemaOf !== "key" && known.length === sample.width;
  if (isByPosition && !known.includes("column_1")) cells.push(...known);
  const names = namesOf(
    cells.slice(0, Math.max(sample.width, trimmed(cells).length)),
    isNamed ? 0 : sample.width,
    known,
  );
  return {
    form: sample.form,
    note: NOTES[kind],
    names: matchNames(names, known),
    unescapedNames: written.filter(isEscaped).length,
    from: line.length + (isNamed ? sample.to : 0),
    line: 1 + countLines(start, 0, line.length + (isNamed ? sample.to : 0)),
    headerLine: isNamed ? 1 + countLines(start, 0, line.length + sample.from) : 0,
  };
}

/** Whether there are several columns, and the header covers them. */
function isTable(sample: Sample): boolean {
  const { rows, header, width } = sample;
  return width > 1 && (rows[header]!.cells.length >= width || hasRowNames(sample));
}

/** Whether the first column lacks a name because it holds row names, which R writes in quotation marks. */
function hasRowNames({ rows, header, width }: Sample): boolean {
  const body = rows.slice(header + 1);
  return rows[header]!.cells.length === width - 1 && body.every(({ quoted }) => quoted[0]);
}

/**
 * Tries all delimiters and takes the one with the most regular rows. If several are equal, the one that
 * gives more numbers and dates wins, as in `2026-01-01;2,5`, and then the one with the most columns.
 */
function bestSample(text: Buffer, isWhole: boolean, options: CsvOptions): Sample | undefined {
  let best: Sample | undefined;
  const misquoted: string[] = [];
  for (const delimiter of DELIMITERS) {
    const sample = tried(() => sampleOf(text, isWhole, delimiter, options));
    if (sample === undefined) misquoted.push(delimiter);
    else if (isTable(sample) && (best === undefined || isBetter(sample, best))) best = sample;
  }
  // If only a stray quotation mark rules out the real separator, that fault is reported. Otherwise the file
  // would silently get the wrong columns.
  for (const delimiter of misquoted) {
    const unquoted = tried(() => quotedSample(text, isWhole, delimiter, "none", options));
    if (unquoted !== undefined && isTable(unquoted) && unquoted.regularity > (best?.regularity ?? 0.5))
      return sampleOf(text, isWhole, delimiter, options);
  }
  return best ?? sampleOf(text, isWhole, DELIMITERS[0]!, options);
}

function isBetter(a: Sample, b: Sample): boolean {
  const typedShare = ({ rows }: Sample): number => {
    const cells = rows.flatMap((row) => row.cells);
    return cells.filter(isTyped).length / cells.length;
  };
  return (a.regularity - b.regularity || typedShare(a) - typedShare(b) || a.width - b.width) > 0;
}

function tried<T>(find: () => T): T | undefined {
  try {
    return find();
  } catch (error) {
    if (error instanceof RowFault) return undefined;
    throw error;
  }
}

/** The quoting styles that a file with this separator may use, most common first. */
export function quotingsOf(delimiter: string): readonly Quoting[] {
  return delimiter === "\t" ? ["double", "backslash", "none"] : ["double", "backslash"];
}

/**
 * Reads the sample with the first quoting style that gives the most regular rows.
 * @throws RowFault of the first style if none fits
 */
function sampleOf(
  text: Buffer,
  isWhole: boolean,
  delimiter: string,
  options: CsvOptions,
): Sample | undefined {
  const read = (quoting: Quoting): Sample | undefined =>
    quotedSample(text, isWhole, delimiter, quoting, options);
  if (options.quoting !== undefined || !text.includes('"')) return read(options.quoting ?? "double");
  let best: Sample | undefined;
  for (const quoting of quotingsOf(delimiter)) {
    if (quoting === "backslash" && !text.includes('\\"')) continue;
    const sample = tried(() => read(quoting));
    if (sample === undefined) continue;
    // A cell with a line end cannot make both of its lines complete rows, but a stray quotation mark can.
    const hasLostRows = sample.regularity === 1 && sample.width > 1 && sample.count > (best?.count ?? 0);
    const isMoreRegular = quoting !== "none" && sample.regularity > (best?.regularity ?? 0);
    if (best === undefined || hasLostRows || isMoreRegular) best = sample;
  }
  return best ?? read("double");
}

function quotedSample(
  text: Buffer,
  isWhole: boolean,
  delimiter: string,
  quoting: Quoting,
  options: CsvOptions,
): Sample | undefined {
  const bytes = Buffer.allocUnsafe(text.length + 1);
  text.copy(bytes);
  const scanner = new CsvScanner({ delimiter, quoting, skipsSpace: false, keepsEmptyLines: false });
  scanner.scan(bytes, text.length, 1, isWhole);
  const { cells } = scanner;
  const count = Math.min(cells.rows, ROWS_LOOKED_AT);
  if (count === 0) return undefined;
  const rows = Array.from({ length: count }, (_, row) => rowOf(cells, row));
  const usual = usualWidth(rows);
  const width = Math.max(
    1,
    ...rows.filter((row) => row.cells.length === usual).map((row) => trimmed(row.cells).length),
  );
  const given = options.headerLine || undefined;
  const header =
    given === undefined ? findHeader(rows, width) : rows.findIndex((_, row) => cells.lineOf(row) >= given);
  if (header < 0) throw new RowFault(given!, "there is no header line");
  const regular = rows.slice(header).filter((row) => row.cells.length === usual).length;
  return {
    count: cells.rows,
    form: { delimiter, quoting, skipsSpace: hasSpaces(rows.slice(header)), keepsEmptyLines: width === 1 },
    rows,
    header,
    width,
    regularity: regular / rows.length,
    from: cells.rowStart[header]!,
    to: endOf(cells, header),
  };
}

function rowOf(cells: Cells, row: number): SampleRow {
  const { bytes, kind, start } = cells;
  const first = cells.first[row]!;
  const indexes = Array.from({ length: cells.widthOf(row) }, (_, i) => first + i);
  const following = indexes.slice(1).filter((at) => kind[at] === RAW);
  const isSpaced = (at: number) => bytes[start[at]!] === SPACE;
  return {
    cells: indexes.map((at) => textOf(cells, at)),
    isSpaced: following.length === 0 ? undefined : following.every(isSpaced),
    isAfterGap: row > 0 && cells.rowStart[row]! > endOf(cells, row - 1),
    quoted: indexes.map((at) => kind[at]! > RAW),
  };
}

function textOf(cells: Cells, at: number): string {
  if (cells.kind[at] === MISSING) return "";
  return cells.kind[at] === RAW ? cells.textAt(at).trim() : cells.textAt(at);
}

/** The position after a row's line end. */
function endOf({ bytes, end, first }: Cells, row: number): number {
  let at = end[first[row + 1]! - 1]!;
  while (bytes[at] !== 10 && bytes[at] !== 13) at++;
  return at + (bytes[at] === 13 && bytes[at + 1] === 10 ? 2 : 1);
}

/**
 * The most common number of cells in a row. If two are equally common, the first one wins, unless it is that
 * of titles.
 */
function usualWidth(rows: readonly SampleRow[]): number {
  const counts = new Map<number, number>();
  for (const { cells } of rows) counts.set(cells.length, (counts.get(cells.length) ?? 0) + 1);
  return [...counts].reduce((best, next) =>
    next[1] > best[1] || (next[1] === best[1] && best[0] === 1) ? next : best,
  )[0];
}

/** Whether a blank precedes each cell except the first one of a row. */
function hasSpaces(rows: readonly SampleRow[]): boolean {
  return rows.every(({ isSpaced }) => isSpaced !== false) && rows.some(({ isSpaced }) => isSpaced);
}

/**
 * Completes the column names. A column without a name is named after its position, and a repeated name gets a
 * number.
 */
function namesOf(cells: readonly string[], unnamed: number, known: readonly string[]): readonly string[] {
  const names = new Set<string>();
  const taken = new Set(cells);
  /** The last number that each name got. */
  const numbers = new Map<string, number>();
  const given = [...cells, ...Array.from({ length: Math.max(0, unnamed - cells.length) }, () => "")];
  for (const [i, cell] of given.entries()) {
    const name = cell === "" && !known.includes("") ? `column_${i + 1}` : cell;
    let unique = name;
    while (names.has(unique) || (unique !== cell && taken.has(unique))) {
      numbers.set(name, (numbers.get(name) ?? 1) + 1);
      unique = `${name}_${numbers.get(name)}`;
    }
    names.add(unique);
  }
  return [...names];
}
