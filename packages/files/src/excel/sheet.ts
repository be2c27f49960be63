/** Reads the cells of a worksheet, and the strings that the sheets share (ECMA-376 part 1, 18.3 and 18.4). */
import type { ArchivedFile } from "../source/archive.ts";
import { isoCellText, numberCellText } from "./cell-text.ts";
import type { FormatKind } from "./number-format.ts";
import { type Attributes, isTrue, parseXml, type XmlHandler } from "./xml.ts";

/** What the cells of all sheets refer to. */
export interface CellContext {
  /** The shared strings, as cells of CSV. */
  readonly strings: readonly string[];
  readonly formats: readonly FormatKind[];
  /** Whether dates count from 1904, as in workbooks of old Macs. */
  readonly is1904: boolean;
}

/** Empty cells before the last one count, because they become nulls. */
const CELLS_MAX = 20_000_000;

export class SheetTooLarge extends Error {}

/** Collects the text of a value, or of the runs of a formatted string. */
class TextCollector {
  #text = "";
  #isCollecting = false;

  open(name: string, parent: string | undefined): void {
    // A phonetic run is a reading aid above the text, and not part of it.
    this.#isCollecting = name === "v" || (name === "t" && parent !== "rPh");
  }

  add(text: string): void {
    if (this.#isCollecting) this.#text += text;
  }

  close(): void {
    this.#isCollecting = false;
  }

  take(): string {
    const text = this.#text;
    this.#text = "";
    return text;
  }
}

export async function readSharedStrings(part: ArchivedFile): Promise<readonly string[]> {
  const strings: string[] = [];
  const collector = new TextCollector();
  await parseXml(part, {
    open: (name, _, parent) => collector.open(name, parent),
    text: (text) => collector.add(text),
    close(name) {
      collector.close();
      if (name === "si") strings.push(stringCellText(collector.take()));
    },
  });
  return strings;
}

/** Decodes the escapes for characters that XML cannot hold, such as `_x000D_`. */
export function unescapeString(text: string): string {
  return text.replace(/_x([\dA-Fa-f]{4})_/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
}

/** An empty string is null, since a sheet shows it like an empty cell. */
function stringCellText(text: string): string {
  return text === "" ? "" : JSON.stringify(unescapeString(text));
}

export class SheetReader implements XmlHandler {
  /** The cells as CSV, by row and column from 0. Empty rows and cells are holes. */
  readonly rows: (string[] | undefined)[] = [];
  /** The first column with a value, and the one after the last. */
  left = Number.POSITIVE_INFINITY;
  right = 0;
  /** Whether a cell has an error, or a formula without a saved result. */
  hasErrors = false;
  readonly #context: CellContext;
  readonly #stopsAtValue: boolean;
  readonly #collector = new TextCollector();
  #row = -1;
  #column = -1;
  #cell: Attributes = {};
  #hasFormula = false;

  /** @param stopsAtValue whether the caller only wants to know if the sheet is empty */
  constructor(context: CellContext, stopsAtValue = false) {
    this.#context = context;
    this.#stopsAtValue = stopsAtValue;
  }

  get isDone(): boolean {
    return this.#stopsAtValue && this.rows.length > 0;
  }

  open(name: string, attributes: Attributes, parent: string | undefined): void {
    this.#collector.open(name, parent);
    if (name === "f") this.#hasFormula = true;
    else if (name === "c") this.#openCell(attributes);
    else if (name === "row" && parent === "sheetData") {
      // A row or a cell without an address follows the previous one.
      this.#row = attributes.r === undefined ? this.#row + 1 : Number(attributes.r) - 1;
      this.#column = -1;
    }
  }

  text(text: string): void {
    this.#collector.add(text);
  }

  /** @throws SheetTooLarge, or Error for an invalid cell */
  close(name: string): void {
    this.#collector.close();
    if (name !== "c" || this.isDone) return;
    const text = this.#cellText(this.#collector.take());
    if (text === "") return;
    if (!Number.isInteger(this.#row) || this.#row < 0) throw new Error("a row has an invalid number");
    this.left = Math.min(this.left, this.#column);
    this.right = Math.max(this.right, this.#column + 1);
    if (Math.max(this.rows.length, this.#row + 1) * this.right > CELLS_MAX) throw new SheetTooLarge();
    this.rows[this.#row] ??= [];
    this.rows[this.#row]![this.#column] = text;
  }

  #openCell(attributes: Attributes): void {
    this.#cell = attributes;
    this.#hasFormula = false;
    this.#column++;
    if (attributes.r === undefined) return;
    const [, letters, row] = /^\$?([A-Z]{1,3})\$?(\d*)$/.exec(attributes.r.toUpperCase()) ?? [];
    if (letters === undefined) throw new Error(`a cell has the address ${JSON.stringify(attributes.r)}`);
    this.#column = [...letters].reduce((number, letter) => 26 * number + letter.charCodeAt(0) - 64, 0) - 1;
    if (row !== "") this.#row = Number(row) - 1;
  }

  #cellText(content: string): string {
    const { t: type = "n", s: style = "0" } = this.#cell;
    if (type === "str" || type === "inlineStr") return stringCellText(content);
    const value = content.trim();
    if (type === "e" || value === "") {
      this.hasErrors ||= type === "e" || this.#hasFormula;
      return "";
    }
    if (type === "b") return String(isTrue(value));
    const { strings, formats, is1904 } = this.#context;
    const kind = formats[Number(style)] ?? "number";
    if (type === "n") return numberCellText(value, kind, is1904);
    if (type === "d") return isoCellText(value, kind, is1904);
    const shared = type === "s" ? strings[Number(value)] : undefined;
    if (shared !== undefined) return shared;
    const what = type === "s" ? "refers to a missing string" : `has the type ${JSON.stringify(type)}`;
    throw new Error(`a cell in row ${this.#row + 1} ${what}`);
  }
}
