/**
 * Arrow allows any bytes under a null, offsets and dictionaries in any order. What SQL and the file formats
 * make of a column must depend only on its values.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Khonsu } from "@khonsu/core";
import { uncheckedBatch } from "@khonsu/core/internal";
import { type OutputFormat, readWhole, writeBatches } from "@khonsu/files";
import { sql } from "@khonsu/sql";
import {
  buildData,
  buildSliced,
  describeRows,
  type Model,
  Random,
  randomModels,
  randomType,
  SCALAR_TYPES,
  TYPE_CASES,
} from "@khonsu/testkit/internal";
import {
  type Data,
  Dictionary,
  Field,
  Int16,
  makeData,
  type RecordBatch,
  Schema,
  Vector,
} from "apache-arrow";
import { afterAll, expect, test } from "vitest";
import { TemporaryDirectory } from "../src/temporary-directory.ts";

const ROWS = 24;
const EXPECTED_ERRORS = /^Parquet cannot hold|^A time is more than|out-of-range value|^Information loss/;

const db = await Khonsu.open();
const directory = new TemporaryDirectory("khonsu-untidy-");
afterAll(() => db.close().finally(() => directory[Symbol.dispose]()));

async function queried(batch: RecordBatch): Promise<unknown> {
  await db.transact((tx) => tx.write("t", batch));
  return (await sql(db, "select x::varchar as x from t")).getChild("x")!.toArray();
}

const written = (format: OutputFormat) => async (batch: RecordBatch) => {
  const path = join(directory.path, `rows.${format}`);
  await writeBatches(path, [batch], { format });
  if (format !== "parquet" && format !== "arrow") return readFileSync(path, "utf8");
  return describeRows(await readWhole(path));
};

const OUTPUTS = [queried, ...(["csv", "json", "parquet", "arrow"] as const).map(written)];

function batchOf(column: Data): RecordBatch {
  return uncheckedBatch(new Schema([new Field("x", column.type, true)]), [column], column.length);
}

/** Random bits are often not a valid time. The error names the first in the buffer, which may differ. */
function causeOf({ message }: Error): string {
  expect(message).toMatch(EXPECTED_ERRORS);
  return message.replace(/-?\d+/g, "N");
}

async function outputsOf(column: Data): Promise<unknown[]> {
  const outputs = [];
  for (const output of OUTPUTS) outputs.push(await output(batchOf(column)).catch(causeOf));
  return outputs;
}

/** As pandas has it: each value once, and the index -1 for a null. A store has no reason to copy that. */
function categorical(type: Dictionary, values: readonly Model[], random: Random): Data {
  const distinct = new Map(
    values.flatMap((value) => (value === null ? [] : [[JSON.stringify(value), value]])),
  );
  const indices = values.map((value) => [...distinct.keys()].indexOf(JSON.stringify(value)));
  const bytes = indices.map((index) => (index < 0 ? null : new Uint8Array(Int16Array.of(index).buffer)));
  const { length, nullCount, nullBitmap } = buildData(type.indices, bytes, random);
  const dictionary = new Vector([buildData(type.dictionary, [...distinct.values()], random)]);
  return makeData({ type, length, nullCount, nullBitmap, data: Int16Array.from(indices), dictionary });
}

const types = [
  ...TYPE_CASES.map(({ make }) => make()),
  ...Array.from({ length: 60 }, (_, seed) => randomType(new Random(seed), 2)),
].map((type, seed) => [`${seed}: ${type}`, type, seed] as const);

test.each(types)("two columns with the same values give the same output, %s", async (_, type, seed) => {
  const random = new Random(seed);
  const values = randomModels(type, ROWS, random);
  const expected = await outputsOf(buildData(type, values, random));
  expect(await outputsOf(buildSliced(type, values, random, values.slice(0, 3)))).toEqual(expected);
});

test.each(Object.keys(SCALAR_TYPES))("a categorical column gives its values, %s", async (name) => {
  const random = new Random(name.length);
  const type = new Dictionary(SCALAR_TYPES[name]![0]!(), new Int16());
  const values = randomModels(type, ROWS, random);
  const outputs = await outputsOf(categorical(type, values, random));
  expect(outputs).toEqual(await outputsOf(buildData(type, values, random)));
  expect(outputs[0]).toEqual((await outputsOf(buildData(type.dictionary, values, random)))[0]);
});
