/**
 * Tests the conversion between plain objects and batches. apache-arrow's vectors read the batches that the
 * codec makes, and make those that it reads.
 */
import { howMany } from "@khonsu/properties/how-many";
import {
  Binary,
  type Data,
  DataType,
  Dictionary,
  Field,
  FixedSizeBinary,
  Float16,
  Float32,
  Float64,
  Int8,
  Int32,
  Int64,
  List,
  RecordBatch,
  Schema,
  TimestampSecond,
  Uint32,
  Utf8,
  Vector,
} from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { buildData, buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { bufferLayoutOf } from "../../src/arrow/layout.ts";
import { isKhonsuError, Khonsu, RowCodec } from "../../src/index.ts";
import { decodeBatches, encodeBatches } from "../../src/values.ts";
import { batchOfColumns, tuplesOf } from "./batches.ts";

const flatCases = TYPE_CASES.filter(({ make }) =>
  ["bits", "fixed", "bytes"].includes(bufferLayoutOf(make())),
);
const seeds = fc.integer({ min: 0, max: 2 ** 31 });

function code(act: () => unknown): string | undefined {
  try {
    act();
  } catch (error) {
    return isKhonsuError(error) ? error.code : String(error);
  }
  return undefined;
}

/** The values of each row, as apache-arrow's vectors return them. */
function byVectors({ schema, data, numRows }: RecordBatch): Record<string, unknown>[] {
  const columns = data.children.map((column) => new Vector([column]));
  return Array.from({ length: numRows }, (_, row) =>
    Object.fromEntries(schema.fields.map(({ name }, i) => [name, columns[i]!.get(row)])),
  );
}

/** Random models may hold bytes that are not valid text, and timestamps that apache-arrow cannot set. */
function isSettable(type: DataType, batch: RecordBatch): boolean {
  return (
    code(() => new RowCodec(batch.schema).toBatch(byVectors(batch))) === undefined ||
    !/Utf8|Date|Timestamp|Interval/.test(String(type))
  );
}

/** Random bits would give a decimal more digits than its type allows. */
function withinPrecision(column: Data): Data {
  const { type, stride } = column;
  if (!DataType.isDecimal(type)) return column;
  const words: Uint32Array = column.values;
  words.set(words.map((word, i) => (i % stride === 0 ? word % 10 ** Math.min(type.precision, 9) : 0)));
  return column;
}

test.each(flatCases)("$name is read as a vector reads it, whole and sliced", async ({ make }) => {
  await fc.assert(
    fc.property(seeds, fc.nat(20), (seed, rows) => {
      const random = new Random(seed);
      const type = make();
      const models = randomModels(type, rows, random);
      const column = random.chance()
        ? buildData(type, models, random)
        : buildSliced(type, models, random, []);
      const batch = batchOfColumns([column, column]);
      expect(new RowCodec(batch.schema).rows(batch)).toEqual(byVectors(batch));
    }),
    { numRuns: howMany(12, 50) },
  );
});

test.each(flatCases)("$name is built from a vector's values and holds the same values", async ({ make }) => {
  let made = 0;
  await fc.assert(
    fc.property(seeds, fc.nat(20), (seed, rows) => {
      const random = new Random(seed);
      const type = make();
      const batch = batchOfColumns([
        withinPrecision(buildData(type, randomModels(type, rows, random), random)),
      ]);
      if (!isSettable(type, batch)) return;
      made++;
      const again = new RowCodec(batch.schema).toBatch(byVectors(batch));
      expect(byVectors(again)).toEqual(byVectors(batch));
      expect(again.data.children[0]!.nullCount).toBe(batch.data.children[0]!.nullCount);
      expect(tuplesOf(decodeBatches(encodeBatches([again]))[0]!)).toEqual(tuplesOf(again));
    }),
    { numRuns: 50 },
  );
  expect(made).toBeGreaterThan(0);
});

test.each(flatCases)("$name reads the same before and after its columns are made", async ({ make }) => {
  await fc.assert(
    fc.property(seeds, fc.nat(20), (seed, rows) => {
      const type = make();
      const given = batchOfColumns([
        withinPrecision(buildData(type, randomModels(type, rows, new Random(seed)), new Random(1))),
      ]);
      if (!isSettable(type, given)) return;
      const codec = new RowCodec(given.schema);
      const batch = codec.toBatch(byVectors(given));
      const before = codec.rows(batch);
      expect(byVectors(batch)).toEqual(before);
      expect(codec.rows(batch)).toEqual(before);
    }),
    { numRuns: howMany(12, 50) },
  );
});

test("values that a column normalizes are read in normalized form from the start", () => {
  const read = (type: DataType, v: unknown) => {
    const codec = new RowCodec<{ v: unknown }>(new Schema([new Field("v", type, false)]));
    const batch = codec.toBatch([{ v }]);
    const kept = codec.row(batch).v;
    expect(batch.data.children).toHaveLength(1);
    expect(codec.row(batch).v).toStrictEqual(kept);
    return kept;
  };
  expect(read(new Int32(), -0)).toBe(0);
  expect(read(new Float32(), 0.1)).toBe(Math.fround(0.1));
  expect(read(new Float16(), 0.1)).toBeCloseTo(0.1, 3);
  expect(read(new Utf8(), "\ufeffa")).toBe("\ufeffa");
  expect(read(new Binary(), Buffer.of(1, 2))).toStrictEqual(Uint8Array.of(1, 2));
});

test("many rows and long values are converted to columns immediately", () => {
  const codec = new RowCodec<{ v: string }>(new Schema([new Field("v", new Utf8(), false)]));
  const many = Array.from({ length: 1000 }, (_, row) => ({ v: `row ${row}` }));
  const long = [{ v: "a" }, { v: "é".repeat(100_000) }];
  for (const rows of [many, long]) {
    const batch = codec.toBatch(rows);
    expect(byVectors(batch)).toEqual(rows);
    expect(codec.rows(batch)).toEqual(rows);
  }
  expect(code(() => codec.toBatch([...many, { v: "\ud800" }]))).toBe("KHONSU_INVALID_BATCH");
});

test("a column may have any name", () => {
  const codec = new RowCodec(
    new Schema(["__proto__", "0"].map((name) => new Field(name, new Int8(), false))),
  );
  const row = Object.fromEntries([
    ["__proto__", 1],
    ["0", 2],
  ]);
  const batch = codec.toBatch([row]);
  expect(codec.row(batch)).toStrictEqual(row);
  expect(byVectors(batch)).toStrictEqual([row]);
  expect(codec.row(batch)).toStrictEqual(row);
});

test("timestamps and text are read back unchanged, also through vectors", () => {
  const at = Date.UTC(2026, 10, 22);
  for (const { name, make } of flatCases) {
    const type = make();
    const value = /Utf8/.test(String(type)) ? "næ€😀" : /^Date|^Timestamp/.test(name) ? at : undefined;
    if (value === undefined) continue;
    const codec = new RowCodec(new Schema([new Field("v", type, true)]));
    const batch = codec.toBatch([{ v: value }, { v: null }, {}, { v: value }]);
    expect(byVectors(batch)).toEqual([{ v: value }, { v: null }, { v: null }, { v: value }]);
    expect(codec.rows(batch)).toEqual(byVectors(batch));
  }
});

test("a batch is an apache-arrow batch, which a store accepts unchanged", async () => {
  const codec = new RowCodec<{ name: string; cents: number }>(
    new Schema([new Field("name", new Utf8(), false), new Field("cents", new Float64(), false)]),
  );
  const batch = codec.toBatch([{ name: "Ada", cents: 1.5 }]);
  expect(batch).toBeInstanceOf(RecordBatch);
  expect(Object.keys(batch)).toEqual(Object.keys(new RecordBatch(batch.schema, batch.data)));
  expect(batch.metadata.size).toBe(0);
  expect(batch.slice(0, 1).getChild("name")!.get(0)).toBe("Ada");
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.write("a", batch));
  using tx = db.begin();
  expect(tx.read("a")).toBe(batch);
  expect(codec.row(tx.read("a")!)).toEqual({ name: "Ada", cents: 1.5 });
});

test("the input objects may be modified afterwards", () => {
  for (const type of [new Binary(), new FixedSizeBinary(2)]) {
    const codec = new RowCodec<{ v: Uint8Array }>(new Schema([new Field("v", type, false)]));
    const given = Uint8Array.of(1, 2);
    const batch = codec.toBatch([{ v: given }]);
    given.fill(9);
    expect([...codec.row(batch).v]).toEqual([1, 2]);
  }
});

test("an empty list becomes an empty batch", () => {
  const codec = new RowCodec(new Schema([new Field("a", new Utf8(), false)]));
  expect(codec.rows(codec.toBatch([]))).toEqual([]);
});

test("a value of the wrong type is rejected, as is null in a non-nullable column", () => {
  const refused = (type: DataType, value: unknown, nullable = true) =>
    code(() => new RowCodec(new Schema([new Field("v", type, nullable)])).toBatch([{ v: value }]));
  for (const value of ["1", 1.5, 128, -129, 1n, Number.NaN, true])
    expect(refused(new Int8(), value)).toBe("KHONSU_INVALID_BATCH");
  for (const value of [-1, 2 ** 32]) expect(refused(new Uint32(), value)).toBe("KHONSU_INVALID_BATCH");
  for (const value of [1, 2n ** 63n]) expect(refused(new Int64(), value)).toBe("KHONSU_INVALID_BATCH");
  for (const value of [1, "\ud800", new Uint8Array(1)])
    expect(refused(new Utf8(), value)).toBe("KHONSU_INVALID_BATCH");
  for (const value of ["1", 1n]) expect(refused(new Float64(), value)).toBe("KHONSU_INVALID_BATCH");
  for (const value of [1500, "1", 1n])
    expect(refused(new TimestampSecond(), value)).toBe("KHONSU_INVALID_BATCH");
  for (const value of [null, undefined])
    expect(refused(new Utf8(), value, false)).toBe("KHONSU_INVALID_BATCH");
});

test("a nested schema, an empty one and one with duplicate names are rejected", () => {
  const of = (...fields: readonly Field[]) => code(() => new RowCodec(new Schema([...fields])));
  expect(of()).toBe("KHONSU_INVALID_BATCH");
  expect(of(new Field("a", new Utf8()), new Field("a", new Int8()))).toBe("KHONSU_INVALID_BATCH");
  expect(of(new Field("a", new List(new Field("item", new Int8()))))).toBe("KHONSU_UNSUPPORTED_TYPE");
  expect(of(new Field("a", new Dictionary(new Utf8(), new Int32())))).toBe("KHONSU_UNSUPPORTED_TYPE");
});

test("reading a batch with other columns, or a row that does not exist, fails", () => {
  const codec = new RowCodec(new Schema([new Field("a", new Utf8(), false)]));
  const other = new RowCodec(new Schema([new Field("a", new Int32(), false)])).toBatch([{ a: 1 }]);
  expect(code(() => codec.row(other))).toBe("KHONSU_SCHEMA_MISMATCH");
  const batch = codec.toBatch([{ a: "x" }]);
  for (const row of [-1, 1, Number.NaN]) expect(() => codec.row(batch, row)).toThrow(RangeError);
});
