/**
 * Reads a sheet of an Excel workbook with read-excel-file. The sheet becomes CSV in which only text is
 * quoted, so that titles, headers and types are found as in any other table.
 */
import { messageOf } from "@khonsu/core/errors";
import { FileError } from "../file-error.ts";
import { type ArchivedFile, unpackedSize } from "../source/archive.ts";
import { isoDate } from "../values/moment-text.ts";

export interface SheetOptions {
  /** The name of the sheet, or its number from 1. Default: the only sheet with cells. */
  readonly sheet?: string | undefined;
  readonly onNote?: ((note: string) => void) | undefined;
}

/** A number is kept as its digits, since a double may lose some. */
type Cell = string | boolean | Date | { readonly digits: string } | null;

interface Sheet {
  readonly sheet: string;
  readonly data: readonly (readonly Cell[])[];
}

interface Facts {
  /** Whether dates count from 1904, as in workbooks of old Macs. */
  readonly is1904: boolean;
  readonly hasErrors: boolean;
  readonly hasDurations: boolean;
}

/** The library holds all sheets in memory, each as a full grid up to its last cell. */
const BYTES_MAX = 2 ** 28;
const CELLS_MAX = 20_000_000;
const DAY_MS = 86_400_000;
const STYLES = "xl/styles.xml";
const WORKBOOK = "xl/workbook.xml";

/** @throws FileError `KHONSU_FILE_INVALID` for a document that is a ZIP archive but cannot be read */
export function isWorkbook(files: readonly ArchivedFile[], name: string): boolean {
  const has = (part: string): boolean => files.some((file) => file.name === part);
  if (has(WORKBOOK)) return true;
  if (has("[Content_Types].xml") || (has("mimetype") && has("content.xml")))
    throw invalid(
      name,
      "it is an office document other than an .xlsx workbook: save its table as .xlsx or CSV",
    );
  return false;
}

/**
 * The sheet as CSV with the quoting "json". Each row is a line, so line numbers are row numbers.
 *
 * @throws FileError `KHONSU_FILE_INVALID`
 */
export async function* sheetText(
  path: string,
  name: string,
  files: readonly ArchivedFile[],
  { sheet, onNote }: SheetOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const facts = await inspect(files, name);
  const { default: readWorkbook } = await import("read-excel-file/node");
  const options = { trim: false, parseNumber: (digits: string) => ({ digits }) };
  const sheets = await readWorkbook(path, options).catch((error: unknown) => {
    throw invalid(name, `the workbook is damaged (${messageOf(error)})`, error);
  });
  const { data } = chosen(sheets as unknown as readonly Sheet[], sheet, name);
  if (facts.hasErrors)
    onNote?.("cells with errors such as #DIV/0!, or with formulas that have no saved result, are null");
  if (data.some((row) => row.some((cell) => cell instanceof Date && millisecondsOf(cell) % 1000 !== 0)))
    onNote?.("times with fractions of a second may be one millisecond early");
  const filled = (row: readonly Cell[]): number => row.findIndex((cell) => cell !== null);
  const left = data.reduce(
    (least, row) => (filled(row) < 0 ? least : Math.min(least, filled(row))),
    Infinity,
  );
  for (let at = 0; at < data.length; at += 1024) {
    const lines = data.slice(at, at + 1024).map((row) =>
      filled(row) < 0
        ? ""
        : row
            .slice(left)
            .map((cell) => cellText(cell, facts))
            .join(","),
    );
    yield Buffer.from(`${lines.join("\n")}\n`);
  }
}

/**
 * Checks the limits and checksums before the library reads anything, and detects conditions that it does not
 * report.
 */
async function inspect(files: readonly ArchivedFile[], name: string): Promise<Facts> {
  const parts = files.filter((file) => /\.(?:xml|rels)$/.test(file.name));
  if (unpackedSize(parts) > BYTES_MAX)
    throw invalid(name, "it unpacks to more than 256 MiB: save its sheet as CSV");
  let [is1904, hasErrors, hasDurations, cells] = [false, false, false, 0];
  for (const part of parts) {
    let [rows, columns, tail] = [0, 0, ""];
    for await (const bytes of part.read()) {
      // The pieces overlap, so that none of the short patterns is cut.
      const text = tail + Buffer.from(bytes).toString("latin1");
      tail = text.slice(-256);
      is1904 ||= part.name === WORKBOOK && /date1904=["'](?:1|true)/.test(text);
      hasDurations ||= part.name === STYLES && /numFmtId="46"|formatCode="[^"]*\[h+\]/i.test(text);
      hasErrors ||= /<c [^<>]*t="e"|<c r="\w+"(?: s="\d+")?><f>[^<]*<\/f>(?:<v ?\/>|<v><\/v>)?<\/c>/.test(
        text,
      );
      // Rows are padded even if they are empty, but cells that only have a style do not widen them.
      for (const [, letters = "", row, end] of text.matchAll(
        /<(?:\w+:)?(?:c|row)\s(?:[^<>]*?\s)?r=["']([A-Z]*)(\d+)[^<>]*?(\/?)>/g,
      )) {
        if (end === "/" && Number(row) <= 2 ** 20) continue;
        rows = Math.max(rows, Number(row));
        columns = Math.max(
          columns,
          1,
          [...letters].reduce((number, letter) => 26 * number + letter.charCodeAt(0) - 64, 0),
        );
      }
    }
    cells += rows * columns;
    if (cells > CELLS_MAX)
      throw invalid(name, "its sheets span more than 20,000,000 cells: save the sheet as CSV");
  }
  return { is1904, hasErrors, hasDurations };
}

function chosen(sheets: readonly Sheet[], wanted: string | undefined, name: string): Sheet {
  const listed = (some: readonly Sheet[]): string =>
    some.map(({ sheet }) => JSON.stringify(sheet)).join(", ");
  if (wanted === undefined) {
    const filled = sheets.filter(({ data }) => data.length > 0);
    if (filled.length === 1) return filled[0]!;
    if (filled.length === 0) throw invalid(name, "its sheets are empty");
    throw invalid(name, `it has the sheets ${listed(filled)}: choose one with --sheet`);
  }
  const found =
    sheets.find(({ sheet }) => sheet.toLowerCase() === wanted.toLowerCase()) ??
    (/^\d+$/.test(wanted) ? sheets[Number(wanted) - 1] : undefined);
  if (found !== undefined) return found;
  throw invalid(name, `it has no sheet ${JSON.stringify(wanted)}: set --sheet to one of ${listed(sheets)}`);
}

function cellText(cell: Cell, facts: Facts): string {
  if (cell === null) return "";
  if (cell instanceof Date) return dateText(millisecondsOf(cell), facts);
  if (typeof cell !== "object") return JSON.stringify(cell);
  return /^-?\d+$/.test(cell.digits) ? cell.digits : String(Number(cell.digits));
}

/** The library rounds down, which turns many whole seconds into the millisecond before them. */
function millisecondsOf(date: Date): number {
  return date.getUTCMilliseconds() === 999 ? date.getTime() + 1 : date.getTime();
}

function dateText(ms: number, { is1904, hasDurations }: Facts): string {
  const days = Math.floor(ms / DAY_MS);
  if (Number.isNaN(days)) return JSON.stringify("#VALUE!");
  const clock = new Date(ms - days * DAY_MS)
    .toISOString()
    .slice(11, 23)
    .replace(/\.000$/, "");
  const serial = days - (is1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30)) / DAY_MS;
  if (serial === 0) return clock;
  // The library returns a duration such as 30:00:00 as a date in the first years of the calendar.
  if (hasDurations && serial > 0 && serial < 1000)
    return `${24 * serial + Number(clock.slice(0, 2))}${clock.slice(2)}`;
  // Excel counts a 29 February 1900, so its earlier days are one later than the library computes.
  const date = isoDate(!is1904 && serial > 0 && serial < 60 ? days + 1 : days);
  return ms % DAY_MS === 0 ? date : `${date}T${clock}`;
}

function invalid(name: string, why: string, cause?: unknown): FileError {
  return new FileError("KHONSU_FILE_INVALID", `Cannot read ${name}: ${why}`, cause);
}
