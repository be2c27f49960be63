/** How numbers, dates and times with several possible forms are read, in CSV and for given types. */
import { expect, test } from "vitest";
import { parseSchema } from "../src/values/type-text.ts";
import { csv } from "./read-text.ts";

/** Adds a second column of text, so that a cell may contain a comma without another separator. */
const column = (...cells: string[]) => `c;d\n${cells.map((cell) => `${cell};x\n`).join("")}`;

test.each<[string[], string, unknown[]]>([
  [["00123", "4051"], "utf8", ["00123", "4051"]],
  [["+41", "7"], "utf8", ["+41", "7"]],
  [["1e3", "2.5E-2"], "float64", [1000, 0.025]],
  [["39e1804"], "utf8", ["39e1804"]],
  [["12e34"], "utf8", ["12e34"]],
  [["0.5", "12345678901234567"], "utf8", ["0.5", "12345678901234567"]],
  [["0.10000000000000000555"], "float64", [0.1]],
  [["173858728039859.62"], "float64", [173858728039859.62]],
  [[".5", "-.25"], "float64", [0.5, -0.25]],
  [["1.", "2."], "utf8", ["1.", "2."]],
  [["1.", "2"], "utf8", ["1.", "2"]],
  [["-3.", "0.75"], "float64", [-3, 0.75]],
  [["2.5", "nan", "-inf"], "float64", [2.5, Number.NaN, Number.NEGATIVE_INFINITY]],
  [["nan", "inf"], "utf8", ["nan", "inf"]],
  [["3", "NA", "NULL"], "int64", [3, null, null]],
  [["Namibia", "NA"], "utf8", ["Namibia", "NA"]],
  [["2,5", "1.234,75"], "float64", [2.5, 1234.75]],
  [["1,234.5", "7"], "float64", [1234.5, 7]],
  [["1\u00a0234", "5"], "int64", [1234, 5]],
  [["31.12.2025", "01.02.2026"], "date32", ["2025-12-31", "2026-02-01"]],
  [["12/31/2025", "01/02/2026"], "date32", ["2025-12-31", "2026-01-02"]],
  [["2025/12/31", "31 Dec 2025", "December 31, 2025"], "date32", Array(3).fill("2025-12-31")],
  [["2025-12-31 09:30 PM"], "timestamp[us]", ["2025-12-31T21:30:00"]],
  [["2025-12-31 12:05 am"], "timestamp[us]", ["2025-12-31T00:05:00"]],
  [
    ["2025-12-31 09:30 UTC", "2025-12-31 09:30:00.5+02"],
    "timestamp[us, UTC]",
    ["2025-12-31T09:30:00Z", "2025-12-31T07:30:00.5Z"],
  ],
  [["2025-12-31 09:30 or later"], "utf8", ["2025-12-31 09:30 or later"]],
  [["2025-12-31 24:00"], "utf8", ["2025-12-31 24:00"]],
  [["0930", "1994"], "utf8", ["0930", "1994"]],
  [["45382"], "int64", [45382]],
])("%j is %s", async (cells, type, values) => {
  const { schema, rows, notes } = await csv(column(...cells));
  expect({ schema, values: rows.map(([value]) => value), notes }).toEqual({
    schema: `c: ${type}, d: utf8`,
    values,
    notes: [],
  });
});

test("ambiguous values stay text, and a notice names the option that resolves them", async () => {
  expect(await csv(column("01/02/2026", "03/04/2026"))).toMatchObject({
    schema: "c: utf8, d: utf8",
    notes: [
      'column "c" stays text: "01/02/2026" may have the day or the month first: specify --dates dmy or --dates mdy',
    ],
  });
  expect((await csv(column("01/02/2026"), { dates: "mdy" })).rows[0]).toEqual(["2026-01-02", "x"]);
  expect(await csv(column("1,234"))).toMatchObject({
    schema: "c: utf8, d: utf8",
    notes: [
      'column "c" stays text: "1,234" may have a thousands separator or a decimal mark: specify which with --decimal',
    ],
  });
  expect((await csv(column("1,234"), { decimal: "," })).rows[0]).toEqual([1.234, "x"]);
  expect((await csv(column("1,234"), { decimal: "." })).rows[0]).toEqual([1234, "x"]);
});

test("another column of the file decides", async () => {
  expect((await csv("a;b\n01/02/2026;31/12/2025\n")).rows).toEqual([["2026-02-01", "2025-12-31"]]);
  expect((await csv("a;b\n1,234;0,5\n")).rows).toEqual([[1.234, 0.5]]);
  expect((await csv("a;b\n1.234;0,5\n")).rows).toEqual([[1234, 0.5]]);
});

test.each<[string, string, unknown]>([
  ["int64", "52.0", 52],
  ["int64", "2.5E3", 2500],
  ["int64", "007", 7],
  ["bool", "1", true],
  ["bool", "No", false],
  ["decimal(18, 8)", "1e-7", "0.00000010"],
  ["date32", "20251231", "2025-12-31"],
  ["date32", "2025-12-31 00:00:00", "2025-12-31"],
  ["timestamp[s]", "20251231093000", "2025-12-31T09:30:00"],
  ["timestamp[us]", "1767173400", "2025-12-31T09:30:00"],
  ["timestamp[s]", "1767173400000", "2025-12-31T09:30:00"],
  ["time[s]", "0930", "09:30:00"],
  ["float64", "", null],
])("as %s, %j is %j", async (type, cell, value) => {
  expect((await csv(`c\n"${cell}"\n`, { schema: parseSchema(`c: ${type}`) })).rows).toEqual([[value]]);
});

test.each([
  ["date32", "1994", "is not a date"],
  ["date32", "45382", "is not a date"],
  ["date32", "01/02/2026", "specify --dates dmy or --dates mdy"],
  ["date32", "2025-12-31 10:00", "is not a date"],
  ["timestamp[s]", "2025-12-31 09:30 or later", "is not a time"],
  ["timestamp[s]", "2025-12-31 09:30:00.5", "is finer than the unit"],
  ["time[s]", "1994", "is not a time of day"],
  ["int64", "1,234", "specify which with --decimal"],
  ["int64", "4.5", "is not an integer"],
  ["float64", "1e999", "is too large for a float"],
])("as %s, %j is rejected with its line number: %s", async (type, cell, reason) => {
  const reading = csv(`c,d\n,\n"${cell}",x\n`, { schema: parseSchema(`c: ${type}, d: utf8`) });
  await expect(reading).rejects.toThrow(`line 3: column "c": "${cell}" ${reason}`.split(" specify")[0]!);
  await expect(reading).rejects.toThrow(reason);
});

test("a schema that is nested too deeply is rejected with a reason", () => {
  const nested = (levels: number) => `c: ${"list<".repeat(levels)}int8${">".repeat(levels)}`;
  expect(parseSchema(nested(200)).fields).toHaveLength(1);
  expect(() => parseSchema(nested(201))).toThrow("nested deeper than 200 levels");
  expect(() => parseSchema(nested(100_000))).toThrow("nested deeper than 200 levels");
});

test("types that a key has from earlier rows never alter a value", async () => {
  const read = (type: string, cell: string) =>
    csv(`c\n${cell}\n`, { schema: parseSchema(`c: ${type}`), schemaOf: "key" });
  await expect(read("int64", "01067")).rejects.toThrow("would lose its leading characters as a number");
  await expect(read("float32", "0.123456789")).rejects.toThrow(
    "has more digits than the column's float type can hold",
  );
  expect((await read("utf8", "False")).rows).toEqual([["False"]]);
  expect((await read("float32", "0.1")).rows).toEqual([[0.1]]);
});
