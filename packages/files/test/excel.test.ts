/** Sheets of Excel workbooks are read with the types of their cells. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { parseSchema } from "../src/values/type-text.ts";
import { file, table, zip } from "./folder.ts";

/** Text, a number, a boolean, or the attributes and the value of another cell. */
type Cell = string | number | boolean | null | readonly [attributes: string, value: string | number];

const date = (serial: number): Cell => ['s="1"', serial];
const RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

function cellXml(cell: Cell, place: string): string {
  if (cell === null) return "";
  if (typeof cell === "string") return `<c r="${place}" t="inlineStr"><is><t>${cell}</t></is></c>`;
  const [attributes, value] =
    typeof cell === "object" ? cell : [typeof cell === "boolean" ? 't="b"' : "", Number(cell)];
  return `<c r="${place}" ${attributes}><v>${value}</v></c>`;
}

function workbook(
  sheets: Readonly<Record<string, readonly (readonly Cell[])[] | string>>,
  properties = "",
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
      '<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="46"/></cellXfs></styleSheet>',
    ...Object.fromEntries(parts),
  });
  return file("book.xlsx", bytes);
}

test("a sheet with titles and a margin gives its table, and text stays text", async () => {
  const path = workbook({
    Sales: [
      [null, "Sales report"],
      [],
      [null, "code", "qty", "price", "day", "paid", "note"],
      [null, "12", ["", "9007199254740993"], 1.125, date(46_085), true, 'a "b",\n '],
      [null, "13", "NA", null, date(46_106), false, 5],
    ],
    Empty: [],
  });
  expect(await table(path)).toEqual({
    schema: "code: utf8, qty: int64, price: float64, day: date32, paid: bool, note: utf8",
    rows: [
      ["12", 9007199254740993n, 1.125, "2026-03-04", true, 'a "b",\n '],
      ["13", null, null, "2026-03-25", false, "5"],
    ],
    notes: [],
  });
});

test.each([
  ["", 46_085],
  ['date1904="1"', 46_085 - 1462],
])("dates, times and durations are correct in the date system %j", async (properties, day) => {
  const rows = Array.from({ length: 60 }, (_, second) => [
    date(day + second / 86_400),
    date(0.5),
    ['s="2"', 1.25] as const,
  ]);
  const found = await table(workbook({ Times: [["at", "clock", "took"], ...rows] }, properties));
  const times = rows.map((_, second) => [
    `2026-03-04T00:00:${String(second).padStart(2, "0")}`,
    "12:00:00",
    "30:00:00",
  ]);
  expect(found).toEqual({ schema: "at: timestamp[us], clock: utf8, took: utf8", rows: times, notes: [] });
});

test("one of several sheets is chosen by name or number, and never silently", async () => {
  const path = workbook({ North: [["n"], [1]], South: [["s"], [2]] });
  await expect(table(path)).rejects.toThrow('it has the sheets "North", "South": choose one with --sheet');
  await expect(table(path, { sheet: "West" })).rejects.toThrow('it has no sheet "West"');
  for (const sheet of ["south", "2"]) expect((await table(path, { sheet })).rows).toEqual([[2]]);
});

test("--header-line and --schema apply, and a message names the row", async () => {
  const path = workbook({ Sheet: [["a\nb"], ["n"], [1], [300]] });
  await expect(table(path, { headerLine: 2, schema: parseSchema("n: int8") })).rejects.toThrow(
    'line 4: column "n"',
  );
});

test("cells with errors are null, with a note", async () => {
  const found = await table(
    workbook({
      Sheet: [
        ["n", "m"],
        [['t="e"', "#DIV/0!"], 1],
        [2, 3],
      ],
    }),
  );
  expect(found).toMatchObject({
    rows: [
      [null, 1],
      [2, 3],
    ],
    notes: [expect.stringContaining("#DIV/0!")],
  });
});

test("workbooks beyond the limits, and other documents, are rejected before they are read", async () => {
  const sparse = workbook({ Sheet: '<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>' });
  await expect(table(sparse)).rejects.toThrow("more than 20,000,000 cells");
  // Incompressible bytes keep the archive within its own limit.
  const filler = createHash("shake128", { outputLength: 2_000_000 }).digest();
  await expect(table(file("a.xlsx", zip({ "xl/workbook.xml": filler }, 2 ** 28 + 1)))).rejects.toThrow(
    "more than 256 MiB",
  );
  await expect(table(file("a.docx", zip({ "[Content_Types].xml": "<Types/>" })))).rejects.toThrow(
    "office document",
  );
});
