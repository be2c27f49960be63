/**
 * Finds the parts of an Excel workbook, and reads one of its sheets. The sheet becomes CSV in which only text
 * is quoted, so that titles, headers and types are found as in any other table.
 */
import { posix } from "node:path";
import { messageOf } from "@khonsu/core/errors";
import { FileError } from "../file-error.ts";
import { type ArchivedFile, unpackedSize } from "../source/archive.ts";
import { readFormatKinds } from "./number-format.ts";
import { type CellContext, readSharedStrings, SheetReader, SheetTooLarge, unescapeString } from "./sheet.ts";
import { isTrue, parseXml } from "./xml.ts";

export interface SheetOptions {
  /** The name of the sheet, or its number from 1. Default: the only sheet with cells. */
  readonly sheet?: string | undefined;
  readonly onNote?: ((note: string) => void) | undefined;
}

interface Sheet {
  readonly name: string;
  /** Undefined for a sheet without a grid, such as a chart sheet. */
  readonly part: ArchivedFile | undefined;
}

interface Workbook extends CellContext {
  readonly sheets: readonly Sheet[];
}

interface Relationship {
  /** The last segment of the type's URI, which is the same in strict and transitional workbooks. */
  readonly type: string;
  readonly path: string;
}

/** The shared strings and one sheet are held in memory. */
const BYTES_MAX = 2 ** 28;
const PIECE_LENGTH = 2 ** 18;
const WORKBOOK = "xl/workbook.xml";
const RELATIONSHIPS = "xl/_rels/workbook.xml.rels";

/** @throws FileError `KHONSU_FILE_INVALID` for a document that is a ZIP archive but cannot be read */
export function isWorkbook(files: readonly ArchivedFile[], name: string): boolean {
  const has = (path: string): boolean => findPart(files, path) !== undefined;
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
  name: string,
  files: readonly ArchivedFile[],
  { sheet, onNote }: SheetOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { rows, left, right, hasErrors } = await readSheet(name, files, sheet);
  if (hasErrors)
    onNote?.("cells with errors such as #DIV/0!, or with formulas that have no saved result, are null");
  let piece = "";
  for (const cells of rows) {
    for (let column = left; cells !== undefined && column < right; column++) {
      piece += (column > left ? "," : "") + (cells[column] ?? "");
      if (piece.length < PIECE_LENGTH) continue;
      yield Buffer.from(piece);
      piece = "";
    }
    piece += "\n";
  }
  yield Buffer.from(piece);
}

async function readSheet(
  name: string,
  files: readonly ArchivedFile[],
  wanted: string | undefined,
): Promise<SheetReader> {
  if (unpackedSize(files.filter((file) => /\.(?:xml|rels)$/i.test(file.name))) > BYTES_MAX)
    throw invalid(name, "it unpacks to more than 256 MiB: save its sheet as CSV");
  try {
    const workbook = await readWorkbook(files);
    const sheet = wanted === undefined ? await onlySheet(workbook, name) : namedSheet(workbook, wanted, name);
    const reader = new SheetReader(workbook);
    if (sheet.part !== undefined) await parseXml(sheet.part, reader);
    if (reader.rows.length === 0) throw invalid(name, `its sheet ${listed([sheet])} has no cells`);
    return reader;
  } catch (error) {
    if (error instanceof FileError) throw error;
    if (error instanceof SheetTooLarge)
      throw invalid(name, "its sheet spans more than 20,000,000 cells: save the sheet as CSV");
    throw invalid(name, `the workbook is damaged (${messageOf(error)})`, error);
  }
}

async function readWorkbook(files: readonly ArchivedFile[]): Promise<Workbook> {
  const relationships = await readRelationships(requiredPart(files, RELATIONSHIPS));
  const sheets: Sheet[] = [];
  let is1904 = false;
  await parseXml(requiredPart(files, WORKBOOK), {
    open(element, attributes, parent) {
      // Extensions have elements of the same names.
      if (element === "workbookPr" && parent === "workbook") is1904 = isTrue(attributes.date1904);
      if (element !== "sheet" || parent !== "sheets") return;
      const id = Object.entries(attributes).find(([key]) => key.endsWith(":id"))?.[1];
      const target = relationships.get(id ?? "");
      if (id && target === undefined) throw new Error(`the sheet ${attributes.name} is missing`);
      const part = target?.type === "worksheet" ? requiredPart(files, target.path) : undefined;
      sheets.push({ name: unescapeString(attributes.name ?? ""), part });
    },
  });
  const [strings, styles] = ["sharedStrings", "styles"].map((wanted) => {
    const target = [...relationships.values()].find(({ type }) => type === wanted);
    return findPart(files, target?.path ?? `xl/${wanted}.xml`);
  });
  return {
    sheets,
    is1904,
    strings: strings === undefined ? [] : await readSharedStrings(strings),
    formats: styles === undefined ? [] : await readFormatKinds(styles),
  };
}

async function readRelationships(part: ArchivedFile): Promise<ReadonlyMap<string, Relationship>> {
  const relationships = new Map<string, Relationship>();
  await parseXml(part, {
    open(_, { Id, Type = "", Target = "" }) {
      const path = posix.resolve("/xl", Target.replaceAll("\\", "/")).slice(1);
      if (Id !== undefined) relationships.set(Id, { type: posix.basename(Type), path });
    },
  });
  return relationships;
}

/** The names of parts are not case-sensitive. */
function findPart(files: readonly ArchivedFile[], path: string): ArchivedFile | undefined {
  return files.find(({ name }) => name.toLowerCase() === path.toLowerCase());
}

function requiredPart(files: readonly ArchivedFile[], path: string): ArchivedFile {
  const part = findPart(files, path);
  if (part === undefined) throw new Error(`${path} is missing`);
  return part;
}

async function onlySheet(workbook: Workbook, name: string): Promise<Sheet> {
  const filled: Sheet[] = [];
  for (const sheet of workbook.sheets) {
    const reader = new SheetReader(workbook, true);
    if (sheet.part !== undefined) await parseXml(sheet.part, reader);
    if (reader.rows.length > 0) filled.push(sheet);
  }
  if (filled.length === 1) return filled[0]!;
  if (filled.length === 0) throw invalid(name, "its sheets are empty");
  throw invalid(name, `it has the sheets ${listed(filled)}: choose one with --sheet`);
}

function namedSheet({ sheets }: Workbook, wanted: string, name: string): Sheet {
  const found =
    sheets.find((sheet) => sheet.name.toLowerCase() === wanted.toLowerCase()) ??
    (/^\d+$/.test(wanted) ? sheets[Number(wanted) - 1] : undefined);
  if (found !== undefined) return found;
  throw invalid(name, `it has no sheet ${JSON.stringify(wanted)}: set --sheet to one of ${listed(sheets)}`);
}

function listed(sheets: readonly Sheet[]): string {
  return sheets.map(({ name }) => JSON.stringify(name)).join(", ");
}

function invalid(name: string, why: string, cause?: unknown): FileError {
  return new FileError("KHONSU_FILE_INVALID", `Cannot read ${name}: ${why}`, cause);
}
