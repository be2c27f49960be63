/**
 * The rows that a scanner finds in a block of text. Each cell is a span of bytes, which is not converted yet.
 */

/** The cell is missing, which means null. */
export const MISSING = 0;
/** An unquoted cell of CSV. */
export const RAW = 1;
/** A quoted cell of CSV. The span does not include the quotation marks. */
export const QUOTED = 2;
/** A quoted cell that contains quotation marks, each written twice. */
export const QUOTED_TWICE = 3;
export const JSON_NUMBER = 4;
/** true, false, or a word for a float that JSON cannot represent. */
export const JSON_WORD = 5;
/** A JSON string, without its quotation marks. */
export const JSON_TEXT = 6;
/** A JSON string that contains escapes. */
export const JSON_ESCAPED = 7;
/** An array or an object, as it is written. */
export const JSON_NESTED = 8;
/** A quoted cell of CSV that contains escapes with a backslash. */
export const QUOTED_ESCAPED = 9;

export type CellKind = 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;

/**
 * The rows of a block. The object is reused for the next block, so a caller must copy what it wants to keep.
 */
export class Cells {
  bytes: Buffer = Buffer.alloc(0);
  rows = 0;
  /** The index of each row's first cell, and one more entry for the end of the last row. */
  first: Int32Array = new Int32Array(1024);
  /** The position at which each row begins. */
  rowStart: Int32Array = new Int32Array(1024);
  start: Int32Array = new Int32Array(4096);
  end: Int32Array = new Int32Array(4096);
  kind: Uint8Array = new Uint8Array(4096);
  /** The line number at which the block begins, counted from 1. */
  line = 1;
  /** The last row whose line was requested. */
  #known = { at: 0, line: 1 };

  reset(bytes: Buffer, line: number): void {
    this.bytes = bytes;
    this.line = line;
    this.rows = 0;
    this.first[0] = 0;
    this.#known = { at: 0, line };
  }

  /** Makes room for `cells` cells. */
  reserve(cells: number): void {
    if (cells <= this.start.length) return;
    const length = Math.max(cells, this.start.length * 2);
    this.start = grown(this.start, new Int32Array(length));
    this.end = grown(this.end, new Int32Array(length));
    this.kind = grown(this.kind, new Uint8Array(length));
  }

  /** @param cells the number of cells up to here */
  endRow(start: number, cells: number): void {
    if (this.rows + 2 > this.first.length) {
      this.first = grown(this.first, new Int32Array(this.first.length * 2));
      this.rowStart = grown(this.rowStart, new Int32Array(this.rowStart.length * 2));
    }
    this.rowStart[this.rows] = start;
    this.rows++;
    this.first[this.rows] = cells;
  }

  widthOf(row: number): number {
    return this.first[row + 1]! - this.first[row]!;
  }

  /** The line in which a row begins. Requests in ascending order read the bytes only once in total. */
  lineOf(row: number): number {
    const at = this.rowStart[row]!;
    const known = at < this.#known.at ? { at: 0, line: this.line } : this.#known;
    this.#known = { at, line: known.line + countLines(this.bytes, known.at, at) };
    return this.#known.line;
  }

  /** The text of a cell that is not missing. */
  textAt(at: number): string {
    const text = this.bytes.toString("utf8", this.start[at], this.end[at]);
    const kind = this.kind[at];
    if (kind === QUOTED_TWICE) return text.replaceAll('""', '"');
    if (kind === QUOTED_ESCAPED) return text.replace(/\\(["\\\r\n])|"(")/g, "$1$2");
    return kind === JSON_ESCAPED ? String(JSON.parse(`"${text}"`)) : text;
  }
}

function grown<T extends Int32Array | Uint8Array>(from: T, to: T): T {
  to.set(from);
  return to;
}

/** Counts line ends of the forms \n, \r\n and \r. */
export function countLines(bytes: Uint8Array, from: number, to: number): number {
  let lines = 0;
  for (let i = from; i < to; i++) {
    const byte = bytes[i];
    if (byte === 10 || (byte === 13 && bytes[i + 1] !== 10)) lines++;
  }
  return lines;
}
