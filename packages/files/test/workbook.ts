/** Writes Excel workbooks for tests. */
import { file, zip } from "./folder.ts";

/** Text, a number, a boolean, or the attributes and the value of another cell. */
export type Cell = string | number | boolean | null | readonly [attributes: string, value: string | number];

export const RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

function cellXml(cell: Cell, place: string): string {
  if (cell === null) return "";
  if (typeof cell === "string") return `<c r="${place}" t="inlineStr"><is><t>${cell}</t></is></c>`;
  const [attributes, value] =
    typeof cell === "object" ? cell : [typeof cell === "boolean" ? 't="b"' : "", Number(cell)];
  return `<c r="${place}" ${attributes}><v>${value}</v></c>`;
}

export function workbook(
  sheets: Readonly<Record<string, readonly (readonly Cell[])[] | string>>,
  properties = "",
  otherParts: Readonly<Record<string, string | Uint8Array>> = {},
): string {
  const names = Object.keys(sheets);
  const parts = Object.values(sheets).map((rows, i) => {
    const rowXml = (row: readonly Cell[], at: number): string =>
      `<row r="${at + 1}">${row.map((cell, column) => cellXml(cell, `${"ABCDEFGH"[column]}${at + 1}`)).join("")}</row>`;
    const data = typeof rows === "string" ? rows : rows.map(rowXml).join("");
    return [`xl/worksheets/sheet${i}.xml`, `<worksheet><sheetData>${data}</sheetData></worksheet>`];
  });
  const listed = names.map((name, i) => `<sheet name="${name}" sheetId="${i + 1}" r:id="s${i}"/>`);
  const links = names.map(
    (_, i) => `<Relationship Id="s${i}" Type="${RELATIONS}/worksheet" Target="worksheets/sheet${i}.xml"/>`,
  );
  const bytes = zip({
    "xl/workbook.xml": `<workbook xmlns:r="${RELATIONS}"><workbookPr ${properties}/><sheets>${listed.join("")}</sheets></workbook>`,
    "xl/_rels/workbook.xml.rels": `<Relationships>${links.join("")}<Relationship Id="t" Type="${RELATIONS}/styles" Target="styles.xml"/></Relationships>`,
    "xl/styles.xml":
      '<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="46"/><xf numFmtId="21"/></cellXfs></styleSheet>',
    ...Object.fromEntries(parts),
    ...otherParts,
  });
  return file("book.xlsx", bytes);
}
