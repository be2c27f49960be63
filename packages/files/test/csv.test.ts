/** How CSV is interpreted, and the messages for invalid CSV. */
import type { RecordBatch } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { readCsv } from "../src/csv/csv-read.ts";
import { csvHeader, csvRows } from "../src/csv/csv-write.ts";
import type { TextOptions } from "../src/text/text-options.ts";
import { rowsOf } from "../src/values/rows.ts";
import { parseSchema, schemaText } from "../src/values/type-text.ts";

async function* bytesOf(text: string | Uint8Array): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

async function read(text: string | Uint8Array, options: TextOptions = {}, isRepeatable = false) {
  const batches: RecordBatch[] = [];
  const source = isRepeatable ? () => bytesOf(text) : bytesOf(text);
  for await (const batch of readCsv(source, "f.csv", options)) batches.push(batch);
  return {
    schema: schemaText(batches[0]!.schema),
    rows: batches.flatMap((batch) => [...rowsOf(batch)]),
    sizes: batches.map(({ numRows }) => numRows),
  };
}

describe("types are inferred", () => {
  test.each([
    ["1\n-2\n", "int64"],
    ["9223372036854775807\n", "int64"],
    ["9223372036854775808\n", "utf8"],
    ["01234\n", "utf8"],
    ["1\n1.5\n1e3\n", "float64"],
    ["NaN\n1.5\n", "float64"],
    ["true\nFALSE\n", "bool"],
    ["2026-11-22\n", "date32"],
    ["2026-02-30\n", "utf8"],
    ["2026-11-22\n2026-11-22T10:00:00.5\n", "timestamp[us]"],
    ["2026-11-22T10:00:00Z\n2026-11-22T10:00:00+02:00\n", "timestamp[us, UTC]"],
    ["2026-11-22T10:00:00Z\n2026-11-22T10:00:00\n", "utf8"],
    ["2026-11-22T10:00:00.123456789Z\n", "timestamp[ns, UTC]"],
    ["20261122\n", "int64"],
    ["\n\n", "utf8"],
    ["1\n\nx\n", "utf8"],
    ['1\n""\n', "utf8"],
  ])("%j is %s", async (cells, type) => {
    const { schema } = await read(`c\n${cells}`);
    expect(schema).toBe(`c: ${type}`);
  });

  test("from the first rows of a non-seekable input, and later rows must fit", async () => {
    const note = "x".repeat(1000);
    const text = `c,note\n${`1,${note}\n`.repeat(600)}x,\n`;
    const options = { inferRows: 8, rowsPerBatch: 400 };
    await expect(read(text, options)).rejects.toMatchObject({
      code: "KHONSU_FILE_INVALID",
      message: expect.stringMatching(
        /^Cannot read f.csv, line 602: column "c": "x" is not an integer \(.*--schema\)$/,
      ),
    });
    const { schema, sizes } = await read(text, options, true);
    expect({ schema, sizes }).toEqual({ schema: "c: utf8, note: utf8", sizes: [400, 201] });
  });
});

test("empty cells are null, quoted empty cells are text, and quotes, line endings and byte order marks are handled", async () => {
  const { rows } = await read('\uFEFFa,b\r\n,""\r\n"x ""y""\nz",é\r\n\r\n');
  expect(rows).toEqual([
    { a: null, b: "" },
    { a: 'x "y"\nz', b: "é" },
  ]);
});

test("a header without rows gives the schema", async () => {
  expect(await read("a,b\n")).toEqual({ schema: "a: utf8, b: utf8", rows: [], sizes: [0] });
});

test("a schema orders and types the columns", async () => {
  const schema = parseSchema("tags: list<utf8>, at: timestamp[s, UTC], amount: decimal(8, 2), zip: utf8");
  const { rows } = await read('zip,amount,at,tags\n01234,-0.5,2026-11-22 10:00:00,"[""a"",null]"\n', {
    schema,
  });
  expect(rows).toEqual([{ tags: ["a", null], at: "2026-11-22T10:00:00Z", amount: "-0.50", zip: "01234" }]);
});

test.each([
  ["", {}, "Cannot read f.csv: it has no header line"],
  ["a,b\n1,2\n1\n", {}, "line 3: it has 1 cells but the header has 2"],
  ['a,b\n"1\n2",2\n1,2,3\n', {}, "line 4: it has 3 cells but the header has 2"],
  ['a\n"1\n', {}, "line 2: a quoted cell has no closing quotation mark"],
  ["a\n1\n", { schema: parseSchema("b: int8") }, 'there is no column "b", which the schema has'],
  ["a,b\n1,2\n", { schema: parseSchema("b: int8") }, 'the schema has no column "a", which the file has'],
  ["a\n128\n", { schema: parseSchema("a: int8") }, 'line 2: column "a": "128" is not from -128 to 127'],
  ["a\n1\n\n", { schema: parseSchema("a: int8 not null") }, 'line 3: column "a" may not be null'],
  [
    "a\n1.234\n",
    { schema: parseSchema("a: decimal(5, 2)") },
    '"1.234" has more than 2 digits after the decimal point',
  ],
  ["a\nmaybe\n", { schema: parseSchema("a: bool") }, '"maybe" is neither true nor false'],
  ["a\n[1\n", { schema: parseSchema("a: list<int8>") }, '"[1" is not JSON'],
  [
    'a\n"[1,300]"\n',
    { schema: parseSchema("a: list<uint8>") },
    'line 2: an item of column "a": 300 is not from 0 to 255',
  ],
  ["a\n2026-13-01\n", { schema: parseSchema("a: date") }, "is not a date such as 2026-11-22"],
  ["a\nabc\n", { schema: parseSchema("a: binary") }, '"abc" is not bytes in base64'],
])("%j is rejected with its line number", async (text, options, reason) => {
  await expect(read(text, options)).rejects.toMatchObject({
    code: "KHONSU_FILE_INVALID",
    message: expect.stringContaining(reason),
  });
});

test.each([
  ["a int64", 'expected ":", found "int64"'],
  ["a: int65", 'expected a type, found "int65"'],
  ["a: list<int8", 'expected ">", found the end'],
  ["a: decimal(40, 2)", "no decimal has precision 40 and scale 2"],
  ["a: int8, a: int8", 'two columns are named "a"'],
  ["a: int8 b", 'expected a comma or the end, found "b"'],
  ["", "expected the name of a column, found the end"],
  ['a: int8, "b', "is not understood"],
  ["a: constructor", 'expected a type, found "constructor"'],
])("the schema %j is rejected", (text, reason) => {
  expect(() => parseSchema(text)).toThrow(
    expect.objectContaining({ code: "KHONSU_SCHEMA_INVALID", message: expect.stringContaining(reason) }),
  );
});

test("written CSV round-trips without a schema if its types are the inferred ones", async () => {
  const text = 'id,name,at\n1,,2026-11-22\n2,"",\n';
  const { schema } = await read(text);
  const batch = await firstBatch(text);
  expect([csvHeader(batch.schema), ...csvRows(batch)].join("")).toBe(text);
  expect(schema).toBe("id: int64, name: utf8, at: date32");
});

async function firstBatch(text: string): Promise<RecordBatch> {
  const source = (async function* () {
    yield Buffer.from(text);
  })();
  for await (const batch of readCsv(source, "f.csv")) return batch;
  throw new Error("no batch");
}
