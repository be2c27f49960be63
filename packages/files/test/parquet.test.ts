/** Rows of every type are written to Parquet and read again. Files of other programs lose nothing. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { howMany } from "@khonsu/properties/how-many";
import {
  Dictionary,
  Field,
  Int32,
  List,
  makeVector,
  type RecordBatch,
  Schema,
  Table,
  Uint8,
  Utf8View,
} from "apache-arrow";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { ELEMENT, encodeFooter, FILE, REPEATED, readFooter, topColumns } from "../src/parquet/footer.ts";
import { withLibrary } from "../src/parquet/library.ts";
import { thrift } from "../src/parquet/thrift.ts";
import { readWhole } from "../src/read-whole.ts";
import type { FilesOptions } from "../src/source/read-files.ts";
import { readBatches } from "../src/source/read-input.ts";
import { batchOf, batchOfRows } from "../src/values/build-batch.ts";
import { leafFields } from "../src/values/map-columns.ts";
import type { Plain } from "../src/values/plain.ts";
import { columnReaders } from "../src/values/rows.ts";
import { parseSchema, schemaText } from "../src/values/type-text.ts";
import { writeBatches } from "../src/write-output.ts";
import { file, table } from "./folder.ts";
import {
  BOOL_CATEGORY,
  CHECKSUMS,
  INT96_FAR,
  INT96_NEAR,
  INTERVAL,
  NARROW_DICTIONARY,
  UUID_AND_JSON,
} from "./parquet-samples.ts";
import { columnsOf, schemas } from "./random-rows.ts";

const directory = mkdtempSync(join(tmpdir(), "khonsu-parquet-"));
afterAll(() => rmSync(directory, { recursive: true }));
const place = (name: string) => join(directory, name);

function columnsIn(batches: readonly RecordBatch[], schema: Schema): Plain[][] {
  return schema.fields.map((_, i) =>
    batches.flatMap((batch) => {
      const read = columnReaders(batch)[i]!;
      return Array.from({ length: batch.numRows }, (_, row) => read(row));
    }),
  );
}

const cases = schemas.chain((schema) =>
  fc.record({ schema: fc.constant(schema), columns: columnsOf(schema) }),
);

test("rows → Parquet → rows, of the same types", { timeout: 60_000 }, async () => {
  await fc.assert(
    fc.property(cases, async ({ schema, columns }) => {
      const refusal = await writeBatches(place("a.parquet"), [batchOf(schema, columns)]).catch(
        (error) => error,
      );
      // Examples are a dictionary of decimals, or a time in seconds that is out of range in milliseconds.
      fc.pre(!/^Parquet cannot hold column "c \d" of type /.test(refusal?.message));
      expect(refusal).toBe(undefined);
      const batches: RecordBatch[] = [];
      for await (const batch of readBatches(place("a.parquet"))) batches.push(batch);
      expect(schemaText(batches[0]!.schema)).toBe(schemaText(schema));
      expect(columnsIn(batches, schema)).toEqual(columns);
    }),
    { numRuns: howMany(15, 50) },
  );
});

const bytesOf = async (batch: RecordBatch): Promise<Buffer> => {
  await writeBatches(place("bytes.parquet"), [batch], { compression: "none" });
  return readFileSync(place("bytes.parquet"));
};
const read = (bytes: Uint8Array, options: FilesOptions = {}) => table(file("a.parquet", bytes), options);

test.each<[string, Buffer, string, unknown[]]>([
  ["INT96 times up to 2262", INT96_NEAR, "t: timestamp[ns]", ["2020-01-01T00:00:00"]],
  ["later INT96 times", INT96_FAR, "t: timestamp[us]", ["2026-03-01T00:00:00", "9999-12-31T00:00:00"]],
  ["intervals with months", INTERVAL, "term: month_day_nano_interval not null", ["P14M3DT1.5S"]],
  ["a category of booleans", BOOL_CATEGORY, "paid: bool", [true, false]],
  ["pages with checksums", CHECKSUMS, "n: int64", [1_111_111, 2_222_222]],
  [
    "more categories than the recorded indices allow",
    NARROW_DICTIONARY,
    "c: dictionary<utf8>",
    ["a", "b"].flatMap((letter) => Array.from({ length: 70 }, (_, i) => letter + i)),
  ],
])("%s are read, and written again", async (_, bytes, schema, values) => {
  const expected = { schema, rows: values.map((value) => [value]) };
  expect(await read(bytes)).toMatchObject(expected);
  expect(await read(await bytesOf(await readWhole(file("a.parquet", bytes))))).toMatchObject(expected);
});

test("a corrupted page and a truncated file are rejected", async () => {
  const changed = Buffer.from(CHECKSUMS);
  changed[changed.indexOf(Buffer.from(BigInt64Array.of(2_222_222n).buffer))]! ^= 1;
  await expect(read(changed)).rejects.toThrow('column "n" is damaged: a page does not match its checksum');
  await expect(read(CHECKSUMS.subarray(0, -20))).rejects.toThrow("cut short");
});

test("a trap of the library is an error, and the next file is read", async () => {
  const whole = await bytesOf(batchOfRows(Array.from({ length: 8 }, (_, i) => ({ n: i % 5 }))));
  const damaged = Buffer.from(whole);
  // The last indices of the page now point beyond the dictionary.
  damaged[whole.length - 9 - whole.readUInt32LE(whole.length - 8)] = 0xff;
  await expect(read(damaged)).rejects.toMatchObject({ code: "KHONSU_FILE_INVALID" });
  expect((await read(whole)).rows).toHaveLength(8);
  expect(() =>
    withLibrary(() => {
      throw new RangeError("unreachable");
    }),
  ).toThrow("damaged");
  expect((await read(whole)).rows).toHaveLength(8);
});

test("a repeated field without a list annotation gives all rows, though the footer counts none", async () => {
  const schema = new Schema([new Field("n", new List(new Field("item", new Int32(), false)), false)]);
  const whole = await bytesOf(batchOfRows([{ n: [1, 2] }, { n: [] }, { n: [3] }], schema));
  const footer = await readFooter({
    size: whole.length,
    read: async (at, length) => whole.subarray(at, at + length),
  });
  const [root, , , leaf] = footer.structs(FILE.schema);
  const bare = leaf!.with({ [ELEMENT.repetition]: thrift.i32(REPEATED), [ELEMENT.name]: thrift.text("n") });
  const changes = {
    [FILE.schema]: thrift.structs([root!, bare]),
    [FILE.rows]: thrift.i64(0),
    [FILE.metadata]: undefined,
  };
  expect((await read(Buffer.concat([whole, encodeFooter(footer.with(changes))]))).rows).toEqual([
    [[1, 2]],
    [[]],
    [[3]],
  ]);
});

test("a schema is applied, or rejected with the value that does not fit", async () => {
  expect((await read(CHECKSUMS, { schema: parseSchema("n: decimal(9, 2)") })).rows[0]).toEqual([
    "1111111.00",
  ]);
  await expect(read(CHECKSUMS, { schema: parseSchema("n: int8") })).rejects.toThrow(
    "is not from -128 to 127",
  );
  await expect(read(CHECKSUMS, { schema: parseSchema("m: int8") })).rejects.toThrow(
    '--schema has no column "n"',
  );
});

test("schema and field metadata round-trip", async () => {
  const field = new Field("id", new Int32(), true, new Map([["ARROW:extension:name", "shop.id"]]));
  const bytes = await bytesOf(batchOfRows([{ id: 1 }], new Schema([field], new Map([["pandas", "{}"]]))));
  const { schema } = await readWhole(file("a.parquet", bytes));
  expect([schema.metadata, schema.fields[0]!.metadata]).toEqual([
    new Map([["pandas", "{}"]]),
    field.metadata,
  ]);
});

test("categories of views keep their order and their unused values", async () => {
  const type = new Dictionary(new Utf8View(), new Uint8(), null, true);
  const all = batchOfRows(
    ["small", "medium", "large", null, "small"].map((size) => ({ size })),
    new Schema([new Field("size", type, true)]),
  );
  const back = await readWhole(file("a.parquet", await bytesOf(all.slice(2))));
  const column = back.data.children[0]!;
  expect([String(column.type), [...column.dictionary!]]).toEqual([
    String(type),
    ["small", "medium", "large"],
  ]);
  expect([...back.getChildAt(0)!]).toEqual(["large", null, "small"]);
});

test("a row group that is decoded in several steps gives each row once", async () => {
  const rows = 122_880;
  const numbers = makeVector(Uint8Array.from({ length: rows }, (_, i) => i % 251));
  const [batch] = new Table(Object.fromEntries(Array.from({ length: 70 }, (_, i) => [`c${i}`, numbers])))
    .batches;
  const back = await readWhole(file("a.parquet", await bytesOf(batch!)));
  expect(Buffer.compare(back.getChild("c69")!.toArray(), numbers.toArray())).toBe(0);
});

test("UUID and JSON become extension types, and are written as Parquet's logical types again", async () => {
  const batch = await readWhole(file("a.parquet", UUID_AND_JSON));
  const names = batch.schema.fields
    .flatMap(leafFields)
    .map(({ metadata }) => metadata.get("ARROW:extension:name"));
  expect(names).toEqual(["arrow.uuid", "arrow.json", "arrow.uuid"]);
  const bytes = await bytesOf(batch);
  const read = async (at: number, length: number) => bytes.subarray(at, at + length);
  const columns = topColumns(await readFooter({ size: bytes.length, read }));
  const logicalTypes = columns.map(({ leaves }) =>
    Object.keys(leaves[0]!.element.struct(ELEMENT.logicalType)?.fields ?? {}),
  );
  expect(logicalTypes).toEqual([["14"], ["12"], ["14"]]);
});
