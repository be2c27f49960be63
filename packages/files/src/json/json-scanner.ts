/**
 * Finds the objects in JSON text and the values of their names. The text has one object per line, or a list
 * of objects in any layout. The columns are the names, in the order of their first appearance.
 */
import {
  Cells,
  JSON_ESCAPED,
  JSON_NESTED,
  JSON_NUMBER,
  JSON_TEXT,
  JSON_WORD,
  MISSING,
} from "../text/cells.ts";
import { RowFault } from "../text/row-fault.ts";
import type { Scanner } from "../text/scanner.ts";
import { DEPTH_MAX } from "./parse-json.ts";

const LF = 10;
const QUOTE = 34;
const COMMA = 44;
const MINUS = 45;
const POINT = 46;
const ZERO = 48;
const COLON = 58;
const OPEN_LIST = 91;
const BACKSLASH = 92;
const CLOSE_LIST = 93;
const LETTER_U = 117;
const OPEN_OBJECT = 123;
const CLOSE_OBJECT = 125;
const SHORT_ESCAPES = [...Buffer.from('"\\/bfnrt')];
const HEX = /^[\da-f]{4}$/i;
/**
 * Each row has a cell for every name. Objects that use data as names would need a quadratic number of cells.
 */
const BLOCK_CELLS_MAX = 2 ** 24;
const WORDS = ["null", "true", "false", "NaN", "Infinity", "-Infinity"].map((word) => Buffer.from(word));

/** The block ends within an object. All cases share one error object, since its stack is not needed. */
const UNFINISHED = new Error("it ends within an object");

export class JsonScanner implements Scanner {
  readonly cells = new Cells();
  line = 1;
  /** The names of the columns found so far. */
  readonly names: string[];
  readonly #indexes = new Map<string, number>();
  readonly #nameBytes: Buffer[] = [];
  #isList = false;
  #isBegun = false;
  #isClosed = false;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** The line at the position `#at`. JSON strings contain no line breaks. */
  #lines = 1;
  #to = 0;

  /**
   * @param names the columns that are known from the beginning. The scanner adds further ones to this array.
   */
  constructor(names: string[] = []) {
    this.names = names;
    for (const name of names.splice(0)) this.#addName(name);
  }

  scan(bytes: Buffer, to: number, line: number, isLast: boolean): number {
    const { cells } = this;
    cells.reset(bytes, line);
    // A zero sentinel, which stops all loops over the bytes.
    bytes[to] = 0;
    [this.#bytes, this.#at, this.#to] = [bytes, 0, to];
    this.#lines = line;
    let count = 0;
    for (;;) {
      this.#skipBetween();
      const start = this.#at;
      this.line = this.#lines;
      if (start >= to) break;
      try {
        count = this.#object(count);
      } catch (error) {
        if (error === UNFINISHED && !isLast) return start;
        if (error !== UNFINISHED && !(error instanceof SyntaxError)) throw error;
        throw new RowFault(this.line, (error as Error).message);
      }
      cells.endRow(start, count);
    }
    if (isLast && this.#isList && !this.#isClosed)
      throw new RowFault(this.line, 'it is cut short: the list has no "]" at its end');
    return to;
  }

  /** Skips blanks, commas, and the brackets around a list. */
  #skipBetween(): void {
    for (; this.#at < this.#to; this.#at++) {
      const byte = this.#bytes[this.#at]!;
      if (byte === LF) this.#lines++;
      if (byte <= 32 || byte === COMMA) continue;
      if (byte === OPEN_LIST && !this.#isBegun) this.#isList = true;
      else if (byte === CLOSE_LIST && this.#isList && !this.#isClosed) this.#isClosed = true;
      else break;
      this.#isBegun = true;
    }
    if (this.#at < this.#to) this.#isBegun = true;
  }

  /**
   * @param base the number of cells before the object
   * @returns the number of cells including those of the object
   */
  #object(base: number): number {
    const { cells } = this;
    if (this.#bytes[this.#at] !== OPEN_OBJECT || this.#isClosed)
      throw new SyntaxError("it is not a JSON object");
    let width = this.names.length;
    if (base > BLOCK_CELLS_MAX)
      throw new SyntaxError(
        `its objects have ${width} different names, and each uses only a few: it is not a table`,
      );
    cells.reserve(base + width + 1);
    for (let at = base; at < base + width; at++) cells.kind[at] = MISSING;
    this.#at++;
    if (this.#next() === CLOSE_OBJECT) {
      this.#at++;
      return base + width;
    }
    for (let guess = 0; ;) {
      if (this.#next() !== QUOTE) throw this.#unexpected("a name in quotation marks");
      const column = this.#name(guess);
      guess = column + 1;
      if (column === width) {
        width++;
        cells.reserve(base + width + 1);
        cells.kind[base + column] = MISSING;
      }
      if (this.#next() !== COLON) throw this.#unexpected('":"');
      this.#at++;
      this.#value(base + column);
      const end = this.#next();
      if (end !== COMMA && end !== CLOSE_OBJECT) throw this.#unexpected('"," or "}"');
      this.#at++;
      if (end === CLOSE_OBJECT) return base + width;
    }
  }

  /** Skips blanks and returns the next byte. */
  #next(): number {
    const bytes = this.#bytes;
    let i = this.#at;
    while (bytes[i]! <= 32 && i < this.#to) {
      if (bytes[i] === LF) this.#lines++;
      i++;
    }
    this.#at = i;
    if (i >= this.#to) throw UNFINISHED;
    return bytes[i]!;
  }

  /**
   * @param guess the column after the previous one, which is correct in most files
   * @returns the column of the name
   */
  #name(guess: number): number {
    const start = this.#at + 1;
    const expected = this.#nameBytes[guess];
    if (
      expected !== undefined &&
      this.#bytes[start + expected.length] === QUOTE &&
      this.#isHere(start, expected)
    ) {
      this.#at = start + expected.length + 1;
      return guess;
    }
    const isEscaped = this.#skipText();
    const text = this.#bytes.toString("utf8", start, this.#at - 1);
    const name = isEscaped ? (JSON.parse(`"${text}"`) as string) : text;
    return this.#indexes.get(name) ?? this.#addName(name);
  }

  #addName(name: string): number {
    this.#indexes.set(name, this.names.length);
    this.#nameBytes.push(Buffer.from(JSON.stringify(name).slice(1, -1)));
    return this.names.push(name) - 1;
  }

  #isHere(start: number, expected: Buffer): boolean {
    for (let i = 0; i < expected.length; i++) if (this.#bytes[start + i] !== expected[i]) return false;
    return true;
  }

  #value(cell: number): void {
    const { start, end, kind } = this.cells;
    const byte = this.#next();
    const from = this.#at;
    if (byte === QUOTE) {
      kind[cell] = this.#skipText() ? JSON_ESCAPED : JSON_TEXT;
      start[cell] = from + 1;
      end[cell] = this.#at - 1;
      return;
    }
    if (byte === OPEN_OBJECT || byte === OPEN_LIST) {
      this.#skipNested();
      kind[cell] = JSON_NESTED;
    } else if (this.#skipNumber()) kind[cell] = JSON_NUMBER;
    else {
      const word = WORDS.find((bytes) => this.#isHere(from, bytes));
      // The end of the block may have cut the word off.
      const rest = this.#bytes.subarray(from, this.#to);
      if (word === undefined && WORDS.some((bytes) => bytes.subarray(0, rest.length).equals(rest)))
        throw UNFINISHED;
      if (word === undefined) throw this.#unexpected("a value");
      this.#at += word.length;
      kind[cell] = word === WORDS[0] ? MISSING : JSON_WORD;
    }
    start[cell] = from;
    end[cell] = this.#at;
  }

  /**
   * Skips a string that begins here.
   * @returns whether it contains escapes
   */
  #skipText(): boolean {
    const bytes = this.#bytes;
    let isEscaped = false;
    let i = this.#at + 1;
    for (; ; i++) {
      const byte = bytes[i]!;
      if (byte === QUOTE) break;
      if (byte === BACKSLASH) {
        isEscaped = true;
        i++;
        this.#checkEscape(i);
      }
      if (i >= this.#to) throw UNFINISHED;
      if (byte < 32) throw new SyntaxError("there is a control character, such as a line end, within text");
    }
    this.#at = i + 1;
    return isEscaped;
  }

  /** @param at the position after a backslash */
  #checkEscape(at: number): void {
    const length = this.#bytes[at] === LETTER_U ? 5 : 1;
    if (at + length > this.#to) throw UNFINISHED;
    if (
      length === 1
        ? SHORT_ESCAPES.includes(this.#bytes[at]!)
        : HEX.test(this.#bytes.toString("latin1", at + 1, at + 5))
    )
      return;
    this.#at = at - 1;
    throw this.#unexpected("an escape such as \\n or \\u00e9");
  }

  #skipNested(): void {
    const bytes = this.#bytes;
    let depth = 0;
    for (;;) {
      if (this.#at >= this.#to) throw UNFINISHED;
      const byte = bytes[this.#at]!;
      if (byte === QUOTE) {
        this.#skipText();
        continue;
      }
      this.#at++;
      if (byte === LF) this.#lines++;
      if (byte === OPEN_OBJECT || byte === OPEN_LIST) depth++;
      else if ((byte === CLOSE_OBJECT || byte === CLOSE_LIST) && --depth === 0) return;
      if (depth > DEPTH_MAX) throw new SyntaxError(`it is nested deeper than ${DEPTH_MAX} levels`);
    }
  }

  /**
   * Skips a number.
   * @returns whether one begins here
   */
  #skipNumber(): boolean {
    const bytes = this.#bytes;
    let i = bytes[this.#at] === MINUS ? this.#at + 1 : this.#at;
    const digits = (from: number) => {
      let to = from;
      while (bytes[to]! >= ZERO && bytes[to]! <= ZERO + 9) to++;
      return to;
    };
    const whole = bytes[i] === ZERO ? i + 1 : digits(i);
    if (whole === i) return false;
    i = whole;
    if (bytes[i] === POINT) {
      const fraction = digits(i + 1);
      if (fraction === i + 1 && fraction < this.#to) throw this.#unexpected("a number");
      i = fraction;
    }
    if ((bytes[i]! | 32) === 101) {
      const sign = bytes[i + 1] === MINUS || bytes[i + 1] === 43 ? i + 2 : i + 1;
      const exponent = digits(sign);
      if (exponent === sign && exponent < this.#to) throw this.#unexpected("a number");
      i = exponent;
    }
    this.#at = i;
    return true;
  }

  #unexpected(wanted: string): SyntaxError {
    const found = this.#bytes.toString("utf8", this.#at, Math.min(this.#to, this.#at + 12));
    return new SyntaxError(`it is not JSON: expected ${wanted}, found ${JSON.stringify(found)}`);
  }
}
