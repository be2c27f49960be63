/** Ambiguous CSV conventions are decided from all cells; otherwise the column stays text, with a notice. */
import { describe, expect, test } from "vitest";
import { csvHeader, csvRows } from "../src/csv/csv-write.ts";
import { batchOfRows } from "../src/values/build-batch.ts";
import { parseSchema } from "../src/values/type-text.ts";
import { csv } from "./read-text.ts";

describe("the decimal mark", () => {
  test.each<[string, string, unknown[]]>([
    ["addresses are text", "a,b\n192.168.100.200,1.250\n", ["192.168.100.200", 1.25]],
    ["addresses are text among decimal commas", "a;b\n10.100.100.100;2,5\n", ["10.100.100.100", 2.5]],
    ["thousands with semicolons", "a;b\n1.234.567;12.500\n", [1234567, 12500]],
    ["round billions are not addresses", "a;b\n1.200.000.000;x\n", [1_200_000_000, "x"]],
    ["quoted prices", 'a,b\n"2,50",x\n"13,25",y\n', [2.5, "x"]],
    ["quoted fractions", 'a,b\n"2,5",x\n"0,5",y\n', [2.5, "x"]],
    ["both marks in one number", 'a,b\n"1.234,5",2.125\n', [1234.5, 2125]],
    ["many digits", "a;b\n0,8444218515250481;-12,5\n", [0.8444218515250481, -12.5]],
  ])("is decided: %s", async (_, text, row) => {
    const { rows, notes } = await csv(text);
    expect({ row: rows[0], notes }).toEqual({ row, notes: [] });
  });

  test.each<[string, string, unknown[]]>([
    ["three digits in a file with semicolons", "a;b\n12.500;980\n", ["12.500", 980]],
    ["three digits beside dates with points", "a\tb\n12.500\t31.12.2025\n", ["12.500", "2025-12-31"]],
    ["lists of choices", 'a,b\n"1,3",2.125\n"2,10",3.250\n', ["1,3", 2.125]],
    ["lists of choices between tabs", "a\tb\n1,3\t2.125\n", ["1,3", "2.125"]],
    ["a version", "a,b\n1.234.567,1.250\n", ["1.234.567", 1.25]],
    ["a column with the other mark", "a;b\n1.10;0,5\n", ["1.10", 0.5]],
  ])("keeps text and names --decimal: %s", async (_, text, row) => {
    const { rows, notes } = await csv(text);
    expect(rows[0]).toEqual(row);
    expect(notes[0]).toContain("--decimal");
  });

  test("is not guessed for a given type, and is taken from a late row", async () => {
    const schema = parseSchema("a: float64, b: utf8");
    await expect(csv("a;b\n12.000;x\n", { schema })).rejects.toThrow("specify which with --decimal");
    const { rows } = await csv(`a;b\n12.000;${"x".repeat(600_000)}\n1.300,50;y\n`.replace("\n", "\n1;z\n"), {
      schema,
    });
    expect(rows.map(([a]) => a)).toEqual([1, 12_000, 1300.5]);
  });
});

describe("quotation marks", () => {
  const filler = (delimiter: string): string => `1${delimiter}${"x".repeat(100)}\n`.repeat(3000);
  test.each<[string, string, string]>([
    ["after a backslash", 'a,b\n1,"say \\"hi\\", \\\\ \\n"\n', 'say "hi", \\ \\n'],
    ["after a backslash, with semicolons", 'a;b\n1;"5\\""\n2;"6\\""\n', '6"'],
    ["after a backslash, late in the file", `a,b\n${filler(",")}2,"a \\"b\\" c"\n`, 'a "b" c'],
    ["as text between tabs", 'a\tb\n1\t"Harbour" live\n', '"Harbour" live'],
    ["as text that seems to enclose two rows", 'a\tb\n1\t"x\n2\t12"\n', '12"'],
    ["as text, late in the file", `a\tb\n${filler("\t")}2\t"a" c\n`, '"a" c'],
  ])("are read %s, with a note", async (_, text, last) => {
    const { rows, notes } = await csv(text);
    expect({ last: rows.at(-1)![1], notes }).toEqual({ last, notes: [expect.stringContaining("--quoting")] });
  });

  test("enclose cells where that fits, unless the option says otherwise", async () => {
    expect((await csv('a,b\n"C:\\dir\\",1\n')).rows).toEqual([["C:\\dir\\", 1]]);
    expect((await csv('a\tb\n"x\ny"\t1\n')).rows).toEqual([["x\ny", 1]]);
    expect((await csv('a\tb\n"x"\t1\n', { quoting: "none" })).rows).toEqual([['"x"', 1]]);
  });
});

describe("the first line", () => {
  test.each<[string, unknown[]]>([
    ["1,2.5,2026-01-01\n2,3.5,2026-01-02\n", [1, 2.5, "2026-01-01"]],
    ["Bonn,2024\nUlm,2025\n", ["Bonn", 2024]],
    ["2026-01-01;2,5\n2026-01-02;3,5\n", ["2026-01-01", 2.5]],
    ["1,,x\n2,3,y\n", [1, null, "x"]],
    ["5\n6\n", [5]],
    ["3,c\n", [3, "c"]],
  ])("of %j is data", async (text, row) => {
    const { rows, notes } = await csv(text);
    expect({ row: rows[0], notes }).toEqual({ row, notes: [expect.stringContaining("--header-line 1")] });
  });

  test.each([
    ["Harvest,,\nregion,2023,2024\nNorth,5,6\n", "region: utf8, 2023: int64, 2024: int64"],
    ["Harvest\nby region\n\n,2023,2024\nNorth,5,6\n", "column_1: utf8, 2023: int64, 2024: int64"],
    ["Sales,,\nshop,2026-01-01,2026-02-01\nA,1,2\n", "shop: utf8, 2026-01-01: int64, 2026-02-01: int64"],
    ["Sales,,\nshop,sum,\nA,1,late\n", "shop: utf8, sum: int64, column_3: utf8"],
    ["id,10,20\n5,3,4\n", "id: int64, 10: int64, 20: int64"],
    ["0,1\n0.5,0.1\n", "0: float64, 1: float64"],
  ])("of %j or a later one is the header", async (text, schema) => {
    expect((await csv(text)).schema).toBe(schema);
  });

  test("takes its names from a schema if it is data", async () => {
    const found = await csv("7,2.5\n8,3.5\n", { schema: parseSchema("id: int8, km: float64") });
    expect(found.rows).toEqual([
      [7, 2.5],
      [8, 3.5],
    ]);
  });

  test("is read back as a header if its names are numbers", async () => {
    const batch = batchOfRows([{ 10: 1, 20: 2 }]);
    expect((await csv([csvHeader(batch.schema), ...csvRows(batch)].join(""))).schema).toBe(
      "10: int64, 20: int64",
    );
  });
});

test.each([
  ["3/14/26", "mdy", "2026-03-14"],
  ["14.03.69", "dmy", "1969-03-14"],
  ["14-Mar-68 9:30", "dmy", "2068-03-14T09:30:00"],
  ["26/03/14", "ymd", "2026-03-14"],
  ["1.2.10", "dmy", "1.2.10"],
  ["01/02/2024", "ymd", "01/02/2024"],
  ["01/02/2024 9:30", "ymd", "01/02/2024 9:30"],
] as const)("%s with --dates %s is %s, and text without", async (cell, dates, value) => {
  expect((await csv(`day\n${cell}\n`, { dates })).rows).toEqual([[value]]);
  expect((await csv(`day\n${cell}\n`)).rows).toEqual([[cell]]);
});

test("the error for a two-digit year in a date column suggests --dates", async () => {
  await expect(csv("day\n3/14/26\n", { schema: parseSchema("day: date32") })).rejects.toThrow("--dates mdy");
});
