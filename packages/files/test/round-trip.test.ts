/**
 * Rows of every type keep their values when they are converted to Arrow and back, and in each file format. A
 * failure prints its seed.
 */

import { howMany } from "@khonsu/properties/how-many";
import { type RecordBatch, RecordBatchStreamWriter, type Schema, tableFromIPC } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readCsv } from "../src/csv/csv-read.ts";
import { csvHeader, csvRows } from "../src/csv/csv-write.ts";
import { readJson } from "../src/json/json-read.ts";
import { batchOf } from "../src/values/build-batch.ts";
import { fromJson, type Plain, toJson } from "../src/values/plain.ts";
import { columnReaders } from "../src/values/rows.ts";
import { parseSchema, schemaText } from "../src/values/type-text.ts";
import { jsonLines } from "../src/write-output.ts";
import { columnsOf, schemas } from "./random-rows.ts";

const cases = schemas.chain((schema) =>
  fc.record({ schema: fc.constant(schema), columns: columnsOf(schema) }),
);

function columnsIn(batches: readonly RecordBatch[], schema: Schema): Plain[][] {
  return schema.fields.map((_, i) =>
    batches.flatMap((batch) => {
      const read = columnReaders(batch)[i]!;
      return Array.from({ length: batch.numRows }, (_, row) => read(row));
    }),
  );
}

async function* bytes(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) {
    // The pieces are small, so that they cut characters and records in the middle.
    const whole = Buffer.from(text);
    for (let at = 0; at < whole.length; at += 7) yield whole.subarray(at, at + 7);
  }
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

test("the text of a schema is read back as the same schema", async () => {
  await fc.assert(
    fc.property(schemas, (schema) => {
      const again = parseSchema(schemaText(schema));
      expect(schemaText(again)).toBe(schemaText(schema));
      expect(again.fields.map(({ type }) => String(type))).toEqual(
        schema.fields.map(({ type }) => String(type)),
      );
    }),
  );
});

test("rows → Arrow → rows", async () => {
  await fc.assert(
    fc.property(cases, ({ schema, columns }) => {
      expect(columnsIn([batchOf(schema, columns)], schema)).toEqual(columns);
    }),
    { numRuns: howMany(25, 500) },
  );
});

test("rows → Arrow → IPC → rows, sliced too", async () => {
  await fc.assert(
    fc.property(cases, fc.nat(12), ({ schema, columns }, from) => {
      const writer = new RecordBatchStreamWriter();
      writer.write(batchOf(schema, columns));
      const table = tableFromIPC(writer.finish().toUint8Array(true));
      expect(columnsIn(table.batches, schema)).toEqual(columns);
      const sliced = table.batches.map((batch) => batch.slice(from));
      expect(columnsIn(sliced, schema)).toEqual(columns.map((column) => column.slice(from)));
    }),
    { numRuns: howMany(25, 300) },
  );
});

test("rows → CSV → rows", async () => {
  await fc.assert(
    fc.property(cases, fc.integer({ min: 1, max: 20 }), async ({ schema, columns }, rowsPerBatch) => {
      const batch = batchOf(schema, columns);
      const text = [csvHeader(schema), ...csvRows(batch)];
      const read = await all(readCsv(bytes(...text), "test.csv", { schema, rowsPerBatch }));
      expect(columnsIn(read, schema)).toEqual(columns);
    }),
    { numRuns: howMany(25, 300) },
  );
});

test("JSON keeps the sign of zero", () => {
  expect(toJson([-0, 0, { a: -0 }])).toBe('[-0,0,{"a":-0}]');
  expect(fromJson("[-0]")).toEqual([-0]);
});

test("rows → JSON lines → rows", async () => {
  await fc.assert(
    fc.property(cases, async ({ schema, columns }) => {
      const lines = [...jsonLines(batchOf(schema, columns))];
      const read = await all(readJson(bytes(...lines), "test.jsonl", { schema }));
      expect(columnsIn(read, schema)).toEqual(columns);
    }),
    { numRuns: howMany(25, 300) },
  );
});
