/** Sheets of Excel workbooks are read with the types of their cells. */
import { createHash } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseSchema } from "../src/values/type-text.ts";
import { file, table, zip } from "./folder.ts";
import { type Cell, RELATIONS, workbook } from "./workbook.ts";

const date = (serial: number): Cell => ['s="1"', serial];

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
    notes: [expect.stringContaining('column "code" stays text: "12" in line 4 is stored as text')],
  });
});

test.each([
  ["", 46_085],
  ['date1904="1"', 46_085 - 1462],
  ['date1904="true"', 46_085 - 1462],
  ['date1904="false"', 46_085],
])("dates, times and durations are correct in the date system %j", async (properties, day) => {
  const rows = Array.from({ length: 60 }, (_, second) => [
    date(day + second / 86_400),
    ['s="3"', 0.5] as const,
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

/** The value of one cell whose style has this number format. */
async function formatted(format: string | number, value: string | number, type = "n", id = 164) {
  const code = String(format).replaceAll('"', "&quot;");
  const defined = typeof format === "string" ? `<numFmt numFmtId="${id}" formatCode="${code}"/>` : "";
  const styles = `<styleSheet><numFmts>${defined}</numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
    <cellXfs><xf/><xf numFmtId="${defined === "" ? format : id}"/></cellXfs>
    <dxfs><dxf><numFmt numFmtId="${id}" formatCode="yyyy"/></dxf></dxfs></styleSheet>`;
  const path = workbook({ Sheet: [["a"], [[`s="1" t="${type}"`, value]]] }, "", { "xl/styles.xml": styles });
  return (await table(path)).rows[0]![0];
}

test.each<[string | number, number, string | number]>([
  ["yymmdd", 46_106, "2026-03-25"],
  ["DDMMMYY", 46_106, "2026-03-25"],
  ["mmmm", 46_106, "2026-03-25"],
  ["[$-F800]dddd\\,\\ mmmm\\ dd", 46_106, "2026-03-25"],
  ['[$-411]ggge"年"', 46_106, "2026-03-25"],
  ['[=0]"never";d/m/yy;@', 46_106, "2026-03-25"],
  [31, 46_106, "2026-03-25"],
  [14, 46_106.75, "2026-03-25T18:00:00"],
  ["d/m/yy h:mm:ss.000", 46_106 + 0.007 / 86_400, "2026-03-25T00:00:00.007"],
  [14, 59, "1900-02-28"],
  [14, 60, "1900-02-29"],
  [14, 61, "1900-03-01"],
  [14, -2, "1899-12-28"],
  [14, 20_260_325, 20_260_325],
  [22, 0.5, "12:00:00"],
  ["h:mm AM/PM", 0.75, "18:00:00"],
  ["h:mm", 1, "24:00:00"],
  ["h:mm", 46_106.5, "2026-03-25T12:00:00"],
  ["mm:ss.0", 1.5 / 86_400, "00:00:01.500"],
  ["[hh]:mm", 2000.5, "48012:00:00"],
  ["[mm]:ss", -0.0625, "-01:30:00"],
  ["[Red]General", 46_106, 46_106],
  ["0.00E+00", 46_106, 46_106],
  ['0" days"', 46_106, 46_106],
  ["_D\\m*s#", 46_106, 46_106],
  ["[$SEK-41D] #,##0", 46_106, 46_106],
  ["@", 46_106, 46_106],
])("the format %j makes %d the value %j", async (format, value, expected) => {
  expect(await formatted(format, value)).toBe(expected);
});

test("a format that the workbook defines replaces the built-in one of its id", async () => {
  expect(await formatted("0000", 46_106, "n", 57)).toBe(46_106);
  expect(await formatted("d.m.yy", 46_106, "n", 41)).toBe("2026-03-25");
});

test.each([
  [22, "2026-07-01T08:15:00", "2026-07-01T08:15:00"],
  [22, "2026-07-01T08:15:00.000Z", "2026-07-01T08:15:00"],
  [22, "2026-07-01T08:14:59.99999979045242400", "2026-07-01T08:15:00"],
  [0, "2026-07-01", "2026-07-01"],
  [21, "08:15:00", "08:15:00"],
  [46, "1899-12-31T06:00:00", "30:00:00"],
])("with the format %d the ISO cell %s is %s, in any time zone", async (format, value, expected) => {
  vi.stubEnv("TZ", "Asia/Tokyo");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await formatted(format, value, "d")).toBe(expected);
});

test("strings are joined from their runs and unescaped, without phonetic text", async () => {
  const strings = `<x:sst xmlns:x="main"><x:si><x:r><x:t>na</x:t></x:r> <x:r><x:t>me </x:t></x:r></x:si>
    <x:si><x:t>東京</x:t><x:rPh><x:t>トウキョウ</x:t></x:rPh></x:si>
    <x:si><x:t>a_x000D_&amp;_x005F_x0041_&#x1F600;<![CDATA[<]]></x:t></x:si></x:sst>`;
  const parts = { "xl/SharedStrings.xml": Buffer.from(`\ufeff${strings}`, "utf16le") };
  const rows = [0, 1, 2].map((index) => [['t="s"', index] as const]);
  expect(await table(workbook({ Sheet: rows }, "", parts))).toMatchObject({
    schema: "name: utf8",
    rows: [["東京"], ["a\r&_x0041_😀<"]],
  });
  await expect(table(workbook({ Sheet: rows }))).rejects.toThrow("row 1 refers to a missing string");
});

test("rows and cells without an address follow the previous ones", async () => {
  const [one, two] = ["<c><v>7</v></c>", '<c r="B2"><v>8</v></c>'];
  const path = workbook({ Sheet: `<row>${one.repeat(3)}</row><row>${two}${one}</row><row><c/>${one}</row>` });
  expect((await table(path, { headerLine: 0 })).rows).toEqual([
    [7, 7, 7],
    [null, 8, 7],
    [null, 7, null],
  ]);
});

test("a chart sheet counts as a sheet without cells", async () => {
  const links = `<Relationships><Relationship Id="s0" Type="${RELATIONS}/chartsheet" Target="chart.xml"/>
    <Relationship Id="s1" Type="${RELATIONS}/worksheet" Target="/xl/worksheets/sheet1.xml"/></Relationships>`;
  const path = workbook({ Plot: [], Data: [["n"], [1]] }, "", { "xl/_rels/workbook.xml.rels": links });
  for (const sheet of [undefined, "2"]) expect((await table(path, { sheet })).rows).toEqual([[1]]);
  await expect(table(path, { sheet: "Plot" })).rejects.toThrow('its sheet "Plot" has no cells');
});

test("a sheet that is cut short is rejected", async () => {
  const parts = { "xl/worksheets/sheet0.xml": "<worksheet><sheetData><row><c><v>1</v></c></row>" };
  await expect(table(workbook({ Sheet: [] }, "", parts))).rejects.toThrow("the workbook is damaged");
});

test("a row of units is noted with its number in the sheet, and can be the header", async () => {
  const path = workbook({ Runs: [["Trial"], [], ["mass", "speed"], ["kg", "m/s"], [1.5, 2]] });
  expect((await table(path)).notes).toContainEqual(
    expect.stringMatching(/line 4 looks like units \("kg" in column "mass", .* --header-line 4/),
  );
  expect(await table(path, { headerLine: 4 })).toMatchObject({ rows: [[1.5, 2]], notes: [] });
});
