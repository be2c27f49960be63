/** Tests the change records in the entries of a shard (docs/internals/spec/change-record.md). */
import { howMany } from "@khonsu/properties/how-many";
import {
  Bool,
  type DataType,
  Field,
  FixedSizeBinary,
  Float32,
  Int32,
  Int64,
  makeVector,
  Schema,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { ByteWriter } from "../../../core/src/engine/cells/cell-codec.ts";
import { encodeChanges, type RowChange } from "../../../core/src/engine/change-record.ts";
import { isKhonsuError } from "../../../core/src/index.ts";
import { flatSchemaOf } from "../../../core/src/ipc/flat-schema.ts";
import { keysIn } from "../../../core/src/values.ts";
import { buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { describeRows } from "../../../testkit/src/values/read-models.ts";
import { randomType } from "../../../testkit/src/values/types.ts";
import { RowList } from "../../src/values/row-list.ts";
import { changeRows } from "../../src/values/rows-by-key.ts";
import { toBatch } from "../../src/values/stored-value.ts";
import { encodeList } from "./row-changes.ts";

function outcome(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    if (isKhonsuError(error)) return error.code;
    throw error;
  }
}

const sample = new Table({
  id: vectorFromArray([1, 2], new Int32()),
  name: vectorFromArray(["é", null], new Utf8()),
}).batches[0]!;

test.each([false, true])("rows of any type keep their values and keys; short schema: %s", (mayShorten) => {
  let records = 0;
  for (let seed = 0; seed < howMany(150, 3000); seed++) {
    const random = new Random(seed);
    const type = randomType(random, seed % 4 === 0 ? 1 : 0);
    const value = makeVector(buildSliced(type, randomModels(type, 3, random), random, []));
    const batch = new Table({ id: vectorFromArray([1, 2, 3], new Int32()), value }).batches[0]!;
    const list = new RowList(encodeList(batch, mayShorten));
    expect(list.schema).toEqual(new RowList(encodeList(batch)).schema);
    if (list.rows !== undefined) records++;
    expect(describeRows(list.batch)).toEqual(describeRows(batch));
    expect(outcome(() => list.keys("value", "t"))).toEqual(outcome(() => keysIn(batch, "value", "t")));
  }
  expect(records).toBeGreaterThan(30);
});

test("a stored record is read", () => {
  const stored = Buffer.from(
    "S1JFQ8AB/////7gAAAAQAAAAAAAKABAADgAHAAgACgAAAAAAAAEQAAAAAAAEAAgACAAAAAQACAAAAAQAAAACAAAASAAAAAQA" +
      "AADQ////FAAAAAAAAAEYAAAAAAAABRgAAAAEAAAAbmFtZQAAAAAAAAAABAAEAAQAAAAQABgABAALABMAFAAAAAwAEAAAABQA" +
      "AAAAAAABFAAAAAAAAAIYAAAAAgAAAGlkAAAAAAAACAAMAAgABwAIAAAAAAAAASAAAAAAAAAAAQIAAQMBAggCw6kAAAEDAgIA" +
      "AA==",
    "base64",
  );
  expect(describeRows(new RowList(stored).batch)).toEqual(describeRows(sample));
});

test("a stored record with a short schema is read, but not under the other mark", () => {
  const stored = Buffer.from("4b5245530a0702696417046e616d65010200010301020802c3a90000010302020000", "hex");
  expect(describeRows(new RowList(stored).batch)).toEqual(describeRows(sample));
  expect(Buffer.from(encodeList(sample, true))).toEqual(stored);
  expect(outcome(() => new RowList(stored.with(3, 0x43)).rows)).toBe("KHONSU_STORAGE_CORRUPT");
});

test("the types of a short schema keep their numbers, and each is written short", () => {
  const typeAt = (position: number) => {
    const bytes = Uint8Array.of(...Buffer.from("KRES"), 3, 2 * position + 1, 1, 97, 1, 1, 0, 1, 0, 0);
    const { schema } = new RowList(bytes);
    expect(RowList.encode(schema, [[null]], true)).toEqual(bytes);
    return schema.fields[0]!.type;
  };
  expect(Array.from({ length: 20 }, (_, position) => outcome(() => typeAt(position))).join(" ")).toBe(
    "Bool Int8 Int16 Int32 Int64 Uint8 Uint16 Uint32 Uint64 Float32 Float64 Utf8 Binary Date32<DAY> " +
      "Date64<MILLISECOND> Timestamp<MILLISECOND> Timestamp<MILLISECOND, UTC> Timestamp<MICROSECOND> " +
      "Timestamp<MICROSECOND, UTC> KHONSU_STORAGE_CORRUPT",
  );
});

test("a schema with metadata is not shortened", () => {
  const metadata = new Map([["unit", "m"]]);
  const schemas = [
    new Schema([new Field("a", new Int32(), true, metadata)]),
    new Schema([new Field("a", new Int32())], metadata),
  ];
  for (const schema of schemas)
    expect(RowList.encode(schema, [[1]], true)).toEqual(RowList.encode(schema, [[1]]));
});

function recordOf(type: DataType, changes: readonly Partial<RowChange>[]): Uint8Array {
  const writer = new ByteWriter();
  for (const byte of new TextEncoder().encode("KREC")) writer.byte(byte);
  writer.blob(flatSchemaOf(new Schema([new Field("id", type, false)]))!.message);
  encodeChanges(
    writer,
    changes.map((change) => ({ rowId: -1, key: 1, cells: undefined, ...change })),
  );
  return writer.bytes.slice(0, writer.length);
}

test.each<[string, DataType, Partial<RowChange>[]]>([
  ["no rows", new Int32(), []],
  ["too many rows", new Int32(), Array(257).fill({ cells: [1] })],
  ["too many bytes", new Utf8(), [{ cells: ["x".repeat(2 ** 16)] }]],
  ["a wide column", new FixedSizeBinary(257), [{ cells: ["x".repeat(257)] }]],
  ["a row id", new Int32(), [{ rowId: 0, cells: [1] }]],
  ["a deletion", new Int32(), [{}]],
  ["a missing cell", new Int32(), [{ cells: [] }]],
  ["a cell of no column", new Int32(), [{ cells: [1, 2] }]],
  ["a forbidden null", new Int32(), [{ cells: [null] }]],
  ["an integer out of range", new Int32(), [{ cells: [2 ** 31] }]],
  ["an integer that is minus zero", new Int32(), [{ cells: [-0] }]],
  ["a small integer as a big one", new Int64(), [{ cells: [1n] }]],
  ["a boolean of 2", new Bool(), [{ cells: [2] }]],
  ["a float that would be rounded", new Float32(), [{ cells: [0.1] }]],
  ["the bits of a float that is a number", new Float32(), [{ cells: [1n] }]],
  ["a number as text", new Utf8(), [{ cells: [1] }]],
])("TX-52: a record with %s is refused", (_, type, changes) => {
  expect(new RowList(recordOf(new Int32(), [{ cells: [1] }])).rows).toEqual([[1]]);
  expect(outcome(() => new RowList(recordOf(type, changes)).rows)).toBe("KHONSU_STORAGE_CORRUPT");
});

test.each([false, true])("TX-52: a damaged record acts like its batch, or is refused (%#)", (mayShorten) => {
  const bytes = encodeList(sample, mayShorten);
  const table = changeRows(sample, [{ list: new RowList(bytes), isDeletion: false }], "id", "t");
  const random = new Random(1);
  const after = (damaged: Uint8Array) =>
    outcome(() => {
      const list = new RowList(damaged);
      const rows = toBatch(changeRows(table, [{ list, isDeletion: false }], "id", "t")!);
      expect(describeRows(rows)).toEqual(expect.arrayContaining(describeRows(list.batch)));
    });
  for (const length of [4, 20, bytes.length - 1]) expect(after(bytes.slice(0, length))).toMatch("CORRUPT");
  expect(after(Uint8Array.of(...bytes, 0))).toMatch("CORRUPT");
  for (let i = 0; i < howMany(400, 20_000); i++) {
    const at = random.chance(2) ? random.below(bytes.length) : bytes.length - 1 - random.below(20);
    after(bytes.with(at, random.pick([0, 1, 0x7f, 0xff, random.below(256)])));
  }
});
