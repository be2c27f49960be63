/**
 * Finds the rows and cells in the bytes of a CSV file (RFC 4180). It converts nothing, so that it looks at
 * each byte only once.
 */
import {
  type CellKind,
  Cells,
  countLines,
  JSON_ESCAPED,
  JSON_TEXT,
  MISSING,
  QUOTED,
  QUOTED_ESCAPED,
  QUOTED_TWICE,
  RAW,
} from "../text/cells.ts";
import { RowFault } from "../text/row-fault.ts";
import type { Scanner } from "../text/scanner.ts";

const QUOTE = 34;
const BACKSLASH = 92;
const SPACE = 32;
const LF = 10;
const CR = 13;

/** The cell does not end in this block. */
const UNFINISHED = -1;
/** The quotation mark is part of the cell's text. */
const LITERAL = -2;

/**
 * With "json", quoted cells are JSON strings and always text. Sheets of workbooks are converted to this form.
 */
export type Quoting = "double" | "backslash" | "none" | "json";

export interface CsvForm {
  readonly quoting: Quoting;
  /** The separator, a single character. */
  readonly delimiter: string;
  /** Whether a blank after each delimiter is ignored. */
  readonly skipsSpace: boolean;
  /** Whether an empty line is a row with one null cell, as in files with a single column. */
  readonly keepsEmptyLines: boolean;
}

/** Decides about a line whose cells are all blank. @param areQuoted has an item for each cell */
type KeepsBlankRow = (areQuoted: readonly boolean[]) => boolean;

export class CsvScanner implements Scanner {
  readonly cells = new Cells();
  line = 1;
  readonly #delimiter: Buffer;
  readonly #quoting: Quoting;
  readonly #skipsSpace: boolean;
  readonly #keepsEmptyLines: boolean;
  readonly #keepsBlankRow: KeepsBlankRow | undefined;
  /** Has a 1 for each byte that can end a cell. */
  readonly #ends = new Uint8Array(256);
  readonly #highestEnd: number;
  /** The number of line ends within the cells of the current row. */
  #linesInCells = 0;

  constructor({ delimiter, quoting, skipsSpace, keepsEmptyLines }: CsvForm, keepsBlankRow?: KeepsBlankRow) {
    this.#keepsBlankRow = keepsBlankRow;
    this.#quoting = quoting;
    this.#delimiter = Buffer.from(delimiter);
    this.#skipsSpace = skipsSpace;
    this.#keepsEmptyLines = keepsEmptyLines;
    for (const byte of [LF, CR, this.#delimiter[0]!]) this.#ends[byte] = 1;
    this.#highestEnd = this.#ends.lastIndexOf(1);
  }

  scan(bytes: Buffer, to: number, line: number, isLast: boolean): number {
    const { cells } = this;
    const ends = this.#ends;
    const highest = this.#highestEnd;
    const delimiter = this.#delimiter[0]!;
    const width = this.#delimiter.length;
    const maySkip = this.#keepsBlankRow !== undefined;
    cells.reset(bytes, line);
    this.line = line;
    // A sentinel byte, so that the loops need not check for the end of the block.
    bytes[to] = LF;
    let { start, end, kind } = cells;
    let count = 0;
    let rowStart = 0;
    let i = 0;
    while (i < to || rowStart < i) {
      if (count >= start.length) {
        cells.reserve(count + 1);
        ({ start, end, kind } = cells);
      }
      const byte = bytes[i]!;
      let next = LITERAL;
      if (byte === QUOTE || byte === SPACE) next = this.#quotedCell(count, i, to, isLast);
      if (next === UNFINISHED) break;
      if (next === LITERAL) {
        if (this.#skipsSpace) while (bytes[i] === SPACE) i++;
        start[count] = i;
        // Most bytes are greater than every byte that can end a cell.
        while (bytes[i]! > highest || ends[bytes[i]!] === 0) i++;
        if (width > 1) i = this.#pastLookalikes(i);
        end[count] = i;
        kind[count] = start[count] === i ? MISSING : RAW;
      } else i = next;
      count++;
      const stop = bytes[i];
      if (stop === delimiter && i < to) {
        i += width;
        continue;
      }
      // The row is incomplete, or its line end may continue in the next block.
      if (!isLast && i + (stop === CR ? 1 : 0) >= to) break;
      i = Math.min(to, i + (stop === CR && bytes[i + 1] === LF ? 2 : 1));
      if (count - 1 === cells.first[cells.rows] && kind[count - 1]! <= RAW && this.#isBlank(count - 1)) {
        if (this.#keepsEmptyLines) kind[count - 1] = MISSING;
        else count--;
      }
      if (maySkip && this.#isSkipped(cells.first[cells.rows]!, count)) count = cells.first[cells.rows]!;
      if (count > cells.first[cells.rows]!) cells.endRow(rowStart, count);
      rowStart = i;
      this.line += 1 + this.#linesInCells;
      this.#linesInCells = 0;
    }
    this.#linesInCells = 0;
    return rowStart;
  }

  /** Continues after a byte that begins both the delimiter and other characters. */
  #pastLookalikes(from: number): number {
    const { bytes } = this.cells;
    let i = from;
    while (bytes[i] === this.#delimiter[0] && !this.#isDelimiter(i))
      do i++;
      while (this.#ends[bytes[i]!] === 0);
    return i;
  }

  /** Whether the delimiter is at this position, and not another character with the same first byte. */
  #isDelimiter(i: number): boolean {
    return this.#delimiter.every((byte, at) => this.cells.bytes[i + at] === byte);
  }

  /**
   * Finds the end of a quoted cell. There may be blanks around the quotation marks.
   *
   * @returns the end of the cell, `UNFINISHED` or `LITERAL`
   */
  #quotedCell(at: number, from: number, to: number, isLast: boolean): number {
    const { cells } = this;
    const { bytes } = cells;
    let open = from;
    while (bytes[open] === SPACE) open++;
    const quoting = this.#quoting;
    if (bytes[open] !== QUOTE || quoting === "none") return LITERAL;
    let kind: CellKind = quoting === "json" ? JSON_TEXT : QUOTED;
    let close = open + 1;
    for (; ; close += 2) {
      if (quoting === "double") while (close < to && bytes[close] !== QUOTE) close++;
      else
        for (; close < to && bytes[close] !== QUOTE; close++) {
          if (bytes[close] !== BACKSLASH) continue;
          kind = quoting === "json" ? JSON_ESCAPED : QUOTED_ESCAPED;
          close++;
        }
      if (close + 1 >= to && !isLast) return UNFINISHED;
      if (close >= to) throw this.#fault(open, "a quoted cell has no closing quotation mark");
      if (bytes[close + 1] !== QUOTE) break;
      if (kind === QUOTED) kind = QUOTED_TWICE;
    }
    let end = close + 1;
    while (bytes[end] === SPACE) end++;
    if (this.#ends[bytes[end]!] === 0) {
      if (open > from) return LITERAL;
      const text = bytes.toString("utf8", open, Math.min(to, end + 10));
      throw this.#fault(
        open,
        `there is text after the closing quotation mark of a cell: ${JSON.stringify(text)}. ` +
          "If quotation marks are part of the text, use --quoting none",
      );
    }
    if (close - open > 1) this.#linesInCells += countLines(bytes, open, close);
    cells.start[at] = open + 1;
    cells.end[at] = close;
    cells.kind[at] = kind;
    return end;
  }

  #fault(at: number, message: string): RowFault {
    const { bytes, line } = this.cells;
    return new RowFault(line + countLines(bytes, 0, at), message);
  }

  /** Whether the row with these cells is left out. */
  #isSkipped(from: number, to: number): boolean {
    for (let at = from; at < to; at++) if (!this.#isBlank(at)) return false;
    return !this.#keepsBlankRow!(Array.from(this.cells.kind.subarray(from, to), (kind) => kind > RAW));
  }

  /** Whether a cell contains only blanks. */
  #isBlank(at: number): boolean {
    const { bytes, start, end } = this.cells;
    for (let i = start[at]!; i < end[at]!; i++) if (bytes[i] !== SPACE) return false;
    return true;
  }
}
