/** Tests the change records with dictionaries, lists and structs (docs/internals/spec/change-record.md). */
import { howMany } from "@khonsu/properties/how-many";
import {
  type DataType,
  DenseUnion,
  Dictionary,
  Field,
  FixedSizeList,
  Float32,
  Int8,
  Int32,
  List,
  makeVector,
  Schema,
  Struct,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { someType } from "../../../core/src/arrow/layout.ts";
import type { Cell } from "../../../core/src/cells/cell.ts";
import { cellsOfRow } from "../../../core/src/cells/cell-types.ts";
import { ByteWriter } from "../../../core/src/engine/cells/cell-codec.ts";
import { encodeChanges } from "../../../core/src/engine/change-record.ts";
import { isKhonsuError, list, optional, rowType, struct, vector } from "../../../core/src/index.ts";
import { emptyBatchOf } from "../../../core/src/tables.ts";
import { encodeBatches, keysIn } from "../../../core/src/values.ts";
import { buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { describeRows } from "../../../testkit/src/values/read-models.ts";
import { randomType } from "../../../testkit/src/values/types.ts";
import { RowList } from "../../src/values/row-list.ts";
import { changeRows } from "../../src/values/rows-by-key.ts";
import { toBatch } from "../../src/values/stored-value.ts";
import { encodeList } from "./row-changes.ts";

const CORRUPT = "KHONSU_STORAGE_CORRUPT";

function outcome(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    if (isKhonsuError(error)) return error.code;
    throw error;
  }
}

const Item = rowType(
  {
    id: new Int32(),
    state: new Dictionary(new Utf8(), new Int8(), 0),
    tags: list(optional(new Utf8())),
    place: optional(struct({ zip: new Int32() })),
    at: vector(2),
  },
  { key: "id" },
);
const sample = Item.toBatch([
  { id: 1, state: "new", tags: ["é", null], place: { zip: 7 }, at: Float32Array.of(0.5, -1) },
  { id: 2, state: "new", tags: [], place: null, at: Float32Array.of(0, 2) },
]);

test("rows of any type keep their cells and keys, and only unions and ordered dictionaries need a stream", () => {
  let nested = 0;
  for (let seed = 0; seed < howMany(300, 6000); seed++) {
    const random = new Random(seed);
    const type = randomType(random, seed % 4);
    const value = makeVector(buildSliced(type, randomModels(type, 3, random), random, []));
    const batch = new Table({ id: vectorFromArray([1, 2, 3], new Int32()), value }).batches[0]!;
    const bytes = encodeList(batch, true, true);
    const [record, stream] = [new RowList(bytes), new RowList(encodeBatches([batch]))];
    if (RowList.isNested(bytes)) nested++;
    else expect(bytes).toEqual(encodeList(batch, true));
    const needsStream = someType(
      type,
      (each) => "typeIds" in each || (each as Dictionary).isOrdered === true,
    );
    if (needsStream) expect(RowList.isRecord(bytes)).toBe(false);
    expect(record.cells).toEqual(stream.cells);
    expect(new RowList(encodeBatches([record.batch])).cells).toEqual(stream.cells);
    expect(outcome(() => record.keys("value", "t"))).toEqual(outcome(() => keysIn(batch, "value", "t")));
  }
  expect(nested).toBeGreaterThan(80);
});

test("stored nested records are read", () => {
  const schema =
    "kAT/////CAIAABAAAAAAAAoAEAAOAAcACAAKAAAAAAAAAQgAAAAAAAQAeP7//wQAAAAFAAAAqAEAAEgBAADMAAAAbAAAAAQAAAB8" +
    "/v//EAAAABQAAAAAAAAQTAAAAAIAAABhdAAAAQAAAAQAAACg/v//EAAAABgAAAAAAAADHAAAAAQAAABpdGVtAAAAAAAAAAAAAAYA" +
    "BgAEAAYAAAABAAYACAAEAAYAAAACAAAAfP///xQAAAAAAAABGAAAAAAAAA1EAAAABQAAAHBsYWNlAAAAAQAAAAQAAAAM////EAAA" +
    "ABQAAAAAAAACEAAAAAMAAAB6aXAAAAAAAPz+//8AAAABIAAAAFz///88////EAAAABgAAAAAAAAMVAAAAAQAAAB0YWdzAAAAAAEA" +
    "AAAUAAAAEAAYAAQACwATABQAAAAMABAAAAAUAAAAAAAAARgAAAAAAAAFFAAAAAQAAABpdGVtAAAAAAAAAADA////xP///xAAGAAI" +
    "AAAAEwAUAAQADAAQAAAANAAAABAAAAAYAAAAAAAABRgAAAAFAAAAc3RhdGUAAAAAAAAABAAEAAQAAAAIAAgAAAAEAAgAAAAEAAAA" +
    "xP///wAAAAEIAAAAEAAUAAQAAAAPABAAAAAIABAAAAAQAAAAFAAAAAAAAAIYAAAAAgAAAGlkAAAAAAAACAAMAAgABwAIAAAAAAAA" +
    "ASAAAAA=";
  const stored = (mark: string, changes: string) =>
    new RowList(
      Buffer.concat([Buffer.from(mark), Buffer.from(schema, "base64"), Buffer.from(changes, "hex")]),
    );
  const whole = stored(
    "KREN",
    "0102000103010208036e6577030a020802c3a900040a0103070509080000003f000080bf00000103" +
      "020208036e6577030a000400050908000000000000004000",
  );
  expect(describeRows(whole.batch)).toEqual(describeRows(sample));
  const partial = stored("KREQ", "010100010301030a0108016100");
  expect([partial.changes, partial.rows]).toEqual([[[1, undefined, ["a"], undefined, undefined]], undefined]);
  for (const mark of ["KREC", "KREP"])
    expect(outcome(() => stored(mark, "010100010301030a0108016100").changes)).toBe(CORRUPT);
});

test("a nested record may have no rows, unless it is partial", () => {
  const { rows, batch } = new RowList(RowList.encode(Item.schema, [], true, true)!);
  expect([rows, batch.numRows, RowList.encodePartial(Item.schema, [], true)]).toEqual([[], 0, undefined]);
});

function recordOf(
  type: DataType,
  cells: readonly (Cell | undefined)[],
  writer = new ByteWriter(),
): Uint8Array {
  const stream = encodeBatches([emptyBatchOf(new Schema([new Field("a", type, true)]))]);
  for (const byte of Buffer.from("KREN")) writer.byte(byte);
  writer.blob(stream.subarray(0, 8 + Buffer.from(stream).readInt32LE(4)));
  encodeChanges(
    writer,
    cells.map((cell) => ({ rowId: -1, key: undefined, cells: [cell] })),
  );
  return writer.bytes.slice(0, writer.length);
}

const item = (type: DataType, nullable = true) => new Field("item", type, nullable);
const floats = (size: number) => new FixedSizeList(size, item(new Float32()));
const integers = new List(item(new Int32()));

test.each<[string, DataType, Cell | undefined]>([
  ["a missing cell", integers, undefined],
  ["numbers that are not bytes", integers, [1, 2]],
  ["no bytes", integers, new Uint8Array(0)],
  ["a part of a number", integers, new Uint8Array(5)],
  ["bytes for text", new List(item(new Utf8())), new Uint8Array(4)],
  ["bytes for a dictionary", new List(item(new Dictionary(new Int32(), new Int8()))), new Uint8Array(4)],
  ["a forbidden null item", new List(item(new Utf8(), false)), [null]],
  ["a vector of another length", floats(2), new Uint8Array(4)],
  ["an item that would be rounded", floats(2), [0.1, null]],
  ["a field that is minus zero", new Struct([item(new Int32())]), [-0]],
  ["too many fields", new Struct([item(new Int32())]), [1, 2]],
  ["an index for a dictionary", new Dictionary(new Utf8(), new Int8()), 0],
  ["an ordered dictionary", new Dictionary(new Utf8(), new Int8(), 0, true), "a"],
  ["a union", new DenseUnion([0], [item(new Int32())]), [0, 1]],
  ["a huge null", floats(2 ** 21), null],
  ["many wide nulls", new List(item(floats(2 ** 10))), Array(2 ** 11).fill(null)],
])("TX-52: a nested record with %s is refused, and never written", (_, type, cell) => {
  expect(new RowList(recordOf(integers, [[1, null]])).rows).toEqual([[[1, null]]]);
  expect(outcome(() => new RowList(recordOf(type, [cell])).rows)).toBe(CORRUPT);
  expect(RowList.encode(new Schema([new Field("a", type, true)]), [[cell!]], true, true)).toBe(undefined);
});

test("TX-52: lists within lists that each claim the remaining bytes take little memory", () => {
  const start = recordOf(integers, [null]).subarray(0, -2);
  const lists = Array.from({ length: 8000 }, () => [10, 128, 128, 2]).flat();
  const bytes = Uint8Array.from([...start, ...lists, ...Array(2 ** 15).fill(0)]);
  const before = process.resourceUsage().maxRSS;
  expect(outcome(() => new RowList(bytes).rows)).toBe(CORRUPT);
  expect(process.resourceUsage().maxRSS - before).toBeLessThan(200_000);
});

test("TX-52: a damaged nested record acts like its batch, or is refused", () => {
  const bytes = encodeList(sample, true, true);
  const changed = (table: Parameters<typeof changeRows>[0], list: RowList) =>
    changeRows(table, [{ list, isDeletion: false }], "id", "t")!;
  const cellsAfter = (list: () => RowList) =>
    outcome(() => {
      const rows = toBatch(changed(changed(undefined, new RowList(bytes)), list()));
      return Array.from({ length: rows.numRows }, (_, row) => cellsOfRow(rows.schema, rows, row));
    });
  const random = new Random(1);
  for (const length of [4, 20, bytes.length - 1])
    expect(cellsAfter(() => new RowList(bytes.slice(0, length)))).toBe(CORRUPT);
  for (let i = 0; i < howMany(300, 20_000); i++) {
    const at = random.chance(2) ? random.below(bytes.length) : bytes.length - 1 - random.below(70);
    const list = new RowList(bytes.with(at, random.pick([0, 1, 0x7f, 0xff, random.below(256)])));
    expect(cellsAfter(() => list)).toEqual(cellsAfter(() => new RowList(encodeBatches([list.batch]))));
  }
});
