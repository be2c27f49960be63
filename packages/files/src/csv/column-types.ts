/** The types that all cells of a column fit. The cells are added block by block. */
import { type Cells, JSON_ESCAPED, JSON_TEXT, MISSING, RAW } from "../text/cells.ts";
import {
  COMMA,
  longNumber,
  POINT,
  quickDays,
  quickMillionths,
  quickNumber,
  quickSeconds,
  quickWhole,
} from "../text/quick-values.ts";
import type { DateOrder } from "../values/cell-format.ts";
import { withCentury } from "../values/moment-text.ts";
import {
  ANY,
  COMMAS,
  FLOAT_COMMA,
  FLOAT_POINT,
  isMissingWord,
  POINTS,
  SEEN_CLOCK,
  SEEN_COMMA,
  SEEN_NO_ZONE,
  SEEN_NUMBER,
  SEEN_POINT,
  SEEN_TRAILING_POINT,
  SEEN_VALUE,
  SEEN_ZONE,
  TIMES,
  typesOf,
} from "./cell-types.ts";

const WHOLE = POINTS | COMMAS | SEEN_VALUE | SEEN_NUMBER;
const FLOAT = FLOAT_POINT | SEEN_VALUE | SEEN_NUMBER | SEEN_POINT;
const COMMA_FLOAT = FLOAT_COMMA | SEEN_VALUE | SEEN_NUMBER | SEEN_COMMA;
const DATE = TIMES | SEEN_VALUE | SEEN_NO_ZONE;
/** A last group of 000 is more likely a round number. */
const ADDRESS = /^(?:(?:[01]?\d?\d|2[0-4]\d|25[0-5])\.){3}(?!000)(?:[01]?\d?\d|2[0-4]\d|25[0-5])$/;

/** How many values of a text column are examined to explain why it is text. */
const SAMPLE_SIZE = 100;

export class ColumnTypes {
  /** The types that fit all cells, as bits of `cell-types`. */
  fits = ANY;
  /** Properties observed in at least one cell. */
  seen = 0;
  /** The first value of the column, for messages. */
  example = "";
  /** The first value that is text, and whether only its cell in a sheet says so. */
  firstText: { readonly text: string; readonly line: number; readonly isByCell: boolean } | undefined;
  /** How many of the examined values read as numbers, dates or booleans, and how many do not. */
  #typed = 0;
  #untyped = 0;
  /** Whether all values have the form of IPv4 addresses. */
  areAddresses = true;
  /** Whether each value with a comma could be a list of two small numbers, such as 1,3. */
  #arePairs = true;
  /** Whether each value has two digits after a comma, as prices have. */
  #haveCents = true;
  #hasQuotedEmpty = false;
  #hasBareValue = false;
  readonly #dates: DateOrder | undefined;

  /** @param dates the order that the user has given, which allows two-digit years */
  constructor(dates?: DateOrder) {
    this.#dates = dates;
  }

  /** Whether the commas of the column may separate the items of lists. */
  get mayBeLists(): boolean {
    return this.#arePairs && !this.#haveCents;
  }

  get isMostlyTyped(): boolean {
    return this.#typed > this.#untyped;
  }

  /** Merges the observations for the same column of another file. */
  merge(other: ColumnTypes): void {
    this.fits &= other.fits;
    this.seen |= other.seen;
    this.example ||= other.example;
    this.firstText ??= other.firstText;
    this.#typed += other.#typed;
    this.#untyped += other.#untyped;
    this.areAddresses &&= other.areAddresses;
    this.#arePairs &&= other.#arePairs;
    this.#haveCents &&= other.#haveCents;
    this.#hasQuotedEmpty ||= other.#hasQuotedEmpty;
    this.#hasBareValue ||= other.#hasBareValue;
  }

  /** Whether only text can hold all cells. */
  get isText(): boolean {
    // 1. and 2. are ordinals, unless another cell has digits after its point.
    if ((this.seen & (SEEN_TRAILING_POINT | SEEN_POINT)) === SEEN_TRAILING_POINT) return true;
    // If all cells are quoted, an empty one is a missing value. Among unquoted values, a quoted empty cell is
    // empty text.
    return this.fits === 0 || (this.seen & SEEN_VALUE) === 0 || (this.#hasQuotedEmpty && this.#hasBareValue);
  }

  add(cells: Cells, column: number): void {
    const { first, rows, kind, start, end, bytes } = cells;
    for (let row = 0; row < rows; row++) {
      if (this.fits === 0 && this.#typed + this.#untyped >= SAMPLE_SIZE) return;
      const at = first[row]! + column;
      if (at >= first[row + 1]! || kind[at] === MISSING) continue;
      const from = start[at]!;
      const to = end[at]!;
      if (kind[at] === RAW) this.#hasBareValue = true;
      else if (from === to) {
        this.#hasQuotedEmpty = true;
        continue;
      }
      const isText = kind[at] === JSON_TEXT || kind[at] === JSON_ESCAPED;
      const types =
        (!isText && quickTypes(bytes, from, to)) || this.#slowTypes(cells.textAt(at).trim(), isText);
      this.fits &= types;
      if (types === ANY) continue;
      if ((types & ANY) === 0) this.#addText(cells.textAt(at).trim(), cells, row, isText);
      else this.#typed++;
      // A value with a mark shows best why a column is ambiguous.
      if (this.example === "" || (types & ~this.seen & (SEEN_POINT | SEEN_COMMA)) !== 0)
        this.example = cells.textAt(at);
      this.seen |= types;
      if (this.areAddresses) this.areAddresses = ADDRESS.test(cells.textAt(at).trim());
      if (this.#haveCents) this.#haveCents = bytes[to - 3] === COMMA;
      if (this.#arePairs && types & SEEN_COMMA) this.#arePairs = isPair(bytes, from, to);
    }
  }

  #addText(text: string, cells: Cells, row: number, isTextCell: boolean): void {
    const isByCell = isTextCell && (typesOf(text) & ANY) !== 0;
    if (isByCell) this.#typed++;
    else this.#untyped++;
    this.firstText ??= { text, line: cells.lineOf(row), isByCell };
  }

  #slowTypes(text: string, isText: boolean): number {
    if (isText) return text === "" || isMissingWord(text) ? ANY : SEEN_VALUE;
    return typesOf(this.#dates === undefined ? text : withCentury(text, this.#dates));
  }
}

/** Whether a number with a comma has one or two digits on each side, none of them with a leading zero. */
function isPair(bytes: Buffer, from: number, to: number): boolean {
  const comma = bytes[from + 1] === COMMA ? from + 1 : from + 2;
  return bytes[comma] === COMMA && to - comma <= 3 && bytes[from]! > 48 && bytes[comma + 1]! > 48;
}

/** @returns 0 unless the cell is a plain number with this decimal mark, which cannot separate thousands */
function floatTypes(bytes: Buffer, from: number, to: number, mark: number, types: number): number {
  if (!Number.isNaN(longNumber(bytes, from, to, false, mark))) return types;
  const length = to - from;
  // Two bytes without a mark can only be -0.
  if (length < 3 || Number.isNaN(quickNumber(bytes, from, to, mark))) return 0;
  return bytes[to - 4] === mark && length < 9 ? 0 : types;
}

/** The types of a cell in a plain form, as `typesOf` returns them; 0 for all other cells. */
export function quickTypes(bytes: Buffer, from: number, to: number): number {
  if (!Number.isNaN(quickWhole(bytes, from, to))) return WHOLE;
  const length = to - from;
  if (bytes[from + 4] !== 45)
    return floatTypes(bytes, from, to, POINT, FLOAT) || floatTypes(bytes, from, to, COMMA, COMMA_FLOAT);
  const century = (bytes[from]! - 48) * 10 + bytes[from + 1]! - 48;
  // Nanoseconds can represent every day of these centuries.
  if (century < 17 || century > 21) return 0;
  if (length === 10) return Number.isNaN(quickDays(bytes, from)) ? 0 : DATE;
  if (length < 19 || Number.isNaN(quickSeconds(bytes, from))) return 0;
  const hasZone = bytes[to - 1] === 90;
  const end = hasZone ? to - 1 : to;
  if (end > from + 19 && Number.isNaN(quickMillionths(bytes, from + 19, end))) return 0;
  return TIMES | SEEN_VALUE | SEEN_CLOCK | (hasZone ? SEEN_ZONE : SEEN_NO_ZONE);
}
