/** An export runs no text in a spreadsheet, and reads back unchanged. */
import {
  type DataType,
  Dictionary,
  Int32,
  type RecordBatch,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { csvHeader, csvRows } from "../src/csv/csv-write.ts";
import { batchOfRows, parseSchema } from "../src/values/index.ts";
import { csv, json } from "./read-text.ts";

const written = (batch: RecordBatch, style = {}) =>
  csvHeader(batch.schema, style) + [...csvRows(batch, style)].join("");
const texts = (values: string[], type: DataType = new Utf8()) =>
  new Table({
    n: vectorFromArray(
      values.map((_, i) => i),
      new Int32(),
    ),
    text: vectorFromArray(values, type),
  }).batches[0]!;

test("text that a spreadsheet would run gets an apostrophe, also in a name or a dictionary", () => {
  const values = ["=1", "+1", "-1", "@A", "'=1", "'tis", "a=1"];
  const cells = ["'=1", "'+1", "'-1", "'@A", "''=1", "'tis", "a=1"];
  const expected = `n,text\n${cells.map((cell, i) => `${i},${cell}\n`).join("")}`;
  expect(written(texts(values))).toBe(expected);
  expect(written(texts(values, new Dictionary(new Utf8(), new Int32())))).toBe(expected);
  expect(csvHeader(parseSchema('"=name": int32'))).toBe("'=name\n");
  expect(written(texts(["=1"]), { escapesFormulas: false })).toBe("n,text\n0,=1\n");
});

test("numbers never get one", async () => {
  const schema = parseSchema("a: int64, b: decimal(9, 2), c: float64, d: float64, e: duration[s]");
  const row = { a: "-9007199254740993", b: "-1.50", c: "-Infinity", d: -1e-30, e: "-PT1S" };
  expect(written(batchOfRows([row], schema))).not.toContain("'");
});

test("loading removes one apostrophe before a formula character, and says how often", async () => {
  const file = `'=name,n\n'=1,1\n"''@""A""",2\n'tis,3\n',4\n'-5,5\n`;
  expect(await csv(file)).toEqual({
    schema: '"=name": utf8, n: int64',
    rows: [
      ["=1", 1],
      ['\'@"A"', 2],
      ["'tis", 3],
      ["'", 4],
      ["-5", 5],
    ],
    notes: [expect.stringMatching(/removed from 4 cells: use --keep-apostrophes/)],
  });
  expect(await csv("a,b\n'=1,1\n", { keepApostrophes: true })).toMatchObject({
    rows: [["'=1", 1]],
    notes: [],
  });
  expect((await json(`{"a":"'=1"}`)).rows).toEqual([["'=1"]]);
});

test("any text reads back unchanged", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."'=+-@\t\r＝1a \",") });
  const schema = parseSchema("n: int32, text: utf8");
  await fc.assert(
    fc.asyncProperty(fc.array(text, { minLength: 1 }), async (values) => {
      const { rows } = await csv(written(texts(values)), { schema });
      expect(rows.map(([, value]) => value)).toEqual(values);
    }),
  );
});
