/** One table as CSV, JSON and a workbook, and the ways in which people and spreadsheets change such files. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { table } from "./folder.ts";
import { csv } from "./read-text.ts";

const sample = (name: string): string => join(import.meta.dirname, "samples", name);
const TEXT = readFileSync(sample("orders.csv"), "utf8");

const ORDERS = {
  schema:
    "order: int64, customer: utf8, postcode: utf8, ordered: date32, shipped_at: timestamp[us], quantity: int64, price: float64, paid: bool, remark: utf8",
  rows: [
    [
      1001,
      "Zoë Müller",
      "01067",
      "2026-03-04",
      "2026-03-05T09:30:00",
      3,
      12.5,
      true,
      "ring twice, then wait",
    ],
    [1002, "Ravi Nair", "80331", "2026-03-17", "2026-03-18T14:05:30", 1200, 1234.75, false, null],
    [1003, "Inès Roy", "04109", "2026-11-23", null, -2, 0.25, true, 'the "blue" one'],
    [1004, "Tom Berg", "20095", "2026-12-31", "2027-01-02T23:59:59", null, 8.1, false, "gift"],
  ],
  notes: [],
};

test.each(["orders.csv", "orders.xlsx"])("%s gives the table", async (name) => {
  expect(await table(sample(name))).toEqual(ORDERS);
});

test("JSON gives the same rows, with dates as text", async () => {
  const schema = ORDERS.schema.replace(/date32|timestamp\[us\]/g, "utf8");
  expect(await table(sample("orders.jsonl"))).toEqual({ ...ORDERS, schema });
});

test.each([
  ["a typographic minus sign", TEXT.replace(",-2,", ",\u22122,")],
  ["thousands separators", TEXT.replace("1200,1234.75", '"1,200","1,234.75"')],
  ["dates with points", TEXT.replace(/(\d{4})-(\d\d)-(\d\d)T?/g, "$3.$2.$1 ")],
])("%s give the same table", async (_, text) => {
  expect(await csv(text)).toEqual(ORDERS);
});

test.each([
  [",-2,", ",(2),", 'column "quantity" stays text: "(2)" in line 4'],
  [",12.5,", ",#DIV/0!,", 'column "price" stays text: "#DIV/0!" in line 2'],
  [",8.1,", ",8.1 EUR,", 'column "price" stays text: "8.1 EUR" in line 5'],
  ["gift\n", "gift\n,,,,,,,,\n", "lines with only separators, such as line 6"],
])("with %j changed to %j, a note names the line", async (before, after, note) => {
  expect((await csv(TEXT.replace(before, after))).notes).toEqual([expect.stringContaining(note)]);
});
