/**
 * Detects the layout of a file: its encoding, its separator, lines above the header, and columns without
 * names.
 */
import { describe, expect, test } from "vitest";
import { csv, json } from "./read-text.ts";

const clean = {
  schema: "no: int64, fruit: utf8, kg: float64",
  rows: [
    [7, "Quince", 1.5],
    [8, "Sloe", 0.25],
  ],
  notes: [],
};
const text = "no,fruit,kg\n7,Quince,1.5\n8,Sloe,0.25\n";
const utf16 = (content: string, isBig = false) => {
  const bytes = Buffer.from(`\ufeff${content}`, "utf16le");
  return isBig ? bytes.swap16() : bytes;
};

describe("the same rows come from", () => {
  test.each<[string, string | Uint8Array]>([
    ["a byte-order mark", `\ufeff${text}`],
    ["UTF-16", utf16(text)],
    ["big-endian UTF-16", utf16(text, true)],
    ["semicolons", text.replaceAll(",", ";")],
    ["semicolons and decimal commas", text.replaceAll(",", ";").replaceAll(".", ",")],
    ["tabs", text.replaceAll(",", "\t")],
    ["bars", text.replaceAll(",", "|")],
    ["a line that names the separator", `sep=;\r\n${text.replaceAll(",", ";")}`],
    ["Windows line endings", text.replaceAll("\n", "\r\n")],
    ["classic Mac line endings", text.replaceAll("\n", "\r")],
    ["mixed line endings", text.replace("\n", "\r\n")],
    ["no final line ending", text.trimEnd()],
    ["quotation marks everywhere", text.replace(/[^,\n]+/g, '"$&"')],
    ["blanks behind the separators", text.replaceAll(",", ", ")],
    ["blanks before quotation marks", text.replace(/,([^,\n]+)/g, ', "$1"')],
    ["a separator at the end of each line", text.replaceAll("\n", ",\n")],
    ["a separator at the end of each row", text.replaceAll(/(\d)\n/g, "$1,\n")],
    ["empty lines", `\n\n${text.replace("Quince,1.5\n", "Quince,1.5\n  \n\n")}\n`],
    ["a title", `Harvest\n${text}`],
    ["a title among separators", `Harvest,,\n${text}`],
    ["a title with as many commas as the rows", `Harvest, north side, this year\n${text}`],
    ["a title and a gap", `Harvest\n\n${text}`],
    ["several lines above", `# Made: 2026-10-01\nHarvest,,\n,,\n${text}`],
    ["groups above the header", `Tree,,Sum\n${text}`],
  ])("%s", async (_, content) => {
    expect(await csv(content)).toEqual(clean);
  });
});

test.each<[string, string]>([
  [",town\n0,Bonn\n", "column_1: int64, town: utf8"],
  ['"","town"\n"x","Bonn"\n', "column_1: utf8, town: utf8"],
  ['"town","km"\n"x","Bonn",3\n"y","Ulm",4\n', "column_1: utf8, town: utf8, km: int64"],
  ["town,,km\nBonn,x,3\n", "town: utf8, column_2: utf8, km: int64"],
  ["km,km,km_2\n1,2,3\n", "km: int64, km_3: int64, km_2: int64"],
  ["town,2025,2026\nBonn,1,2\n", "town: utf8, 2025: int64, 2026: int64"],
  ["a,b\nx,y\nz,w\n", "a: utf8, b: utf8"],
  ["names\nA;B\nC;D\n", "names: utf8"],
])("the columns of %j are %s", async (content, schema) => {
  expect((await csv(content)).schema).toBe(schema);
});

test.each(["\n", ",,,\n"])(
  "labelled notes above a header of years are skipped, with the gap %j",
  async (gap) => {
    const content = `Made by,Kim\nAs of,2026-10-01\n${gap}town,area,2025,2026\nBonn,west,1,2.5\nUlm,south,3,4\nHof,east,5,6\n`;
    expect((await csv(content)).schema).toBe("town: utf8, area: utf8, 2025: int64, 2026: float64");
  },
);

test("a short row near the top suggests --header-line", async () => {
  await expect(csv("a,b,c\nd,e\n1,2,3\n4,5,6\n")).rejects.toThrow("If line 1 is a title, use --header-line");
});

test.each([",", ";", "|"])("a stray quotation mark does not hide the separator %s", async (delimiter) => {
  const content = 'no,ship\n1,Ada\n2,"Grace" II\n'.replaceAll(",", delimiter);
  await expect(csv(content)).rejects.toThrow(/line 3: .*closing quotation mark.*--quoting none/);
  expect((await csv(content, { quoting: "none" })).rows[1]).toEqual([2, '"Grace" II']);
});

test("headerLine selects the header line, or none", async () => {
  expect(await csv("x,y\na,b\n1,2\n", { headerLine: 2 })).toMatchObject({
    schema: "a: int64, b: int64",
    rows: [[1, 2]],
  });
  expect(await csv("1,2\n3,4\n", { headerLine: 0 })).toMatchObject({
    schema: "column_1: int64, column_2: int64",
    rows: [
      [1, 2],
      [3, 4],
    ],
  });
});

test("quotation marks within a cell belong to it", async () => {
  const { rows } = await csv('a,b\n3" nail,"say ""hi"""\n5,"x\ny"\n1, "a" and "b"\n');
  expect(rows).toEqual([
    ['3" nail', 'say "hi"'],
    ["5", "x\ny"],
    ["1", ' "a" and "b"'],
  ]);
  await expect(csv('a,b\n1,"x" y\n')).rejects.toThrow(
    "line 2: there is text after the closing quotation mark of a cell",
  );
});

describe("text that is not UTF-8", () => {
  const latin = (content: string) => Buffer.from(content, "latin1");

  const refusal = "it is not UTF-8: specify its encoding with --encoding, such as windows-1252";

  test("is refused, wherever its first such letter is", async () => {
    await expect(csv(latin("dish\nsoup\nG\xe4nse\n"))).rejects.toThrow(`line 3: ${refusal}`);
    await expect(csv(latin("Gr\xf6\xdfe,n\n1,2\n"))).rejects.toThrow(`line 1: ${refusal}`);
    await expect(json(latin('{"dish":"G\xe4nse"}\n'))).rejects.toThrow(`line 1: ${refusal}`);
    await expect(csv(utf16(text).subarray(2))).rejects.toThrow(refusal);
    expect(await csv(utf16(text).subarray(2), { encoding: "utf-16le" })).toEqual(clean);
  });

  test("is refused if it does not fit its mark or the specified encoding", async () => {
    await expect(csv(utf16("town\n\ud800\n"))).rejects.toThrow("it is not UTF-16LE");
    await expect(csv(latin("town\nK\x82"), { encoding: "shift_jis" })).rejects.toThrow("it is not SHIFT_JIS");
  });

  test("is read in the specified encoding", async () => {
    const russian = Buffer.from([0xcc, 0xee, 0xf1, 0xea, 0xe2, 0xe0]);
    const file = Buffer.concat([Buffer.from("town\n"), russian, Buffer.from("\n")]);
    await expect(csv(file)).rejects.toThrow(`line 2: ${refusal}`);
    expect((await csv(file, { encoding: "windows-1251" })).rows).toEqual([["Москва"]]);
    await expect(csv(file, { encoding: "klingon" })).rejects.toThrow('Unknown encoding "klingon"');
  });

  test("is rejected if the rest is UTF-8", async () => {
    const file = Buffer.concat([Buffer.from("town\nKöln\n"), latin("Mörs\n")]);
    await expect(csv(file)).rejects.toThrow(`line 3: ${refusal}`);
  });
});
