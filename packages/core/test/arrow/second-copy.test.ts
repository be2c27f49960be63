/** Tests the encoders with the objects of another copy (AV-4), and with types that are not valid (AV-26). */
import { secondCopy } from "@khonsu/properties/second-copy";
import * as arrow from "apache-arrow";
import { describe, expect, test } from "vitest";
import { buildData } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { makeBatch } from "../../src/arrow/make-batch.ts";
import * as core from "../../src/index.ts";
import { decodeBatches, encodeBatches } from "../../src/ipc/ipc.ts";
import { batchForIpc } from "../../src/ipc/ipc-input.ts";
import { writeStream } from "../../src/ipc/stream-writer.ts";
import { ownRowType } from "../../src/schema/own-row-type.ts";
import { RowType, type SomeRowType } from "../../src/schema/row-type.ts";
import { batchOfColumns, tuplesOf } from "./batches.ts";

const other = secondCopy<{ arrow: typeof arrow; core: typeof core }>(
  { arrow: "apache-arrow", core: "../../src/index.ts" },
  import.meta.dirname,
);

describe.each(TYPE_CASES)("$name of another copy", ({ make }) => {
  const type = make();
  const ours = batchOfColumns([buildData(type, randomModels(type, 9, new Random(2)), new Random(3))]);
  const theirs = other.arrow.tableFromIPC(encodeBatches([ours])).batches[0]!;
  const twice = [...tuplesOf(ours), ...tuplesOf(ours)];

  test("is encoded, alone and beside a batch of this copy", () => {
    for (const batches of [
      [theirs, theirs],
      [theirs, ours],
      [ours, theirs],
    ])
      expect(decodeBatches(encodeBatches(batches)).flatMap(tuplesOf)).toEqual(twice);
    expect(arrow.tableFromIPC(writeStream([], theirs.schema)).schema.toString()).toBe(String(ours.schema));
  });

  test("is ready for this copy's writer after batchForIpc and after concatBatches", () => {
    const written = (batch: arrow.RecordBatch) =>
      arrow.tableFromIPC(arrow.tableToIPC(new arrow.Table(batchForIpc(batch)))).batches;
    expect(written(theirs).flatMap(tuplesOf)).toEqual(tuplesOf(ours));
    const combined = core.concatBatches([theirs, theirs]);
    expect(combined.schema.fields[0]!.type).toBeInstanceOf(arrow.DataType);
    expect(tuplesOf(combined)).toEqual(twice);
  });
});

describe("a row type of another copy", () => {
  const columns = { shop: new other.arrow.Utf8(), at: other.core.date() };

  test.each([["shop"], [["shop"]], [["shop", "at"]]])("with the key %j has one counterpart", (key) => {
    const options = { key, indexes: { byTime: { on: ["at"], unique: true } } };
    const theirs = other.core.rowType(columns, options as never) as unknown as SomeRowType;
    const ours = ownRowType(theirs);
    expect(ours).toBeInstanceOf(RowType);
    expect(ownRowType(theirs)).toBe(ours);
    expect(ownRowType(ours)).toBe(ours);
    for (const { type } of ours.schema.fields) expect(type).toBeInstanceOf(arrow.DataType);
    const { keyColumn, isKeyArray, indexes } = theirs;
    expect(ours).toMatchObject({ keyColumn, isKeyArray, indexes });
    const row = { shop: "ash", at: new Date(5) };
    expect(ours.row(theirs.toBatch([row]))).toEqual(row);
  });

  test("may use one dictionary type for two columns", () => {
    const category = new other.arrow.Dictionary(new other.arrow.Utf8(), new other.arrow.Int8());
    const theirs = other.core.rowType({ from: category, to: category }, { key: "from" });
    const row = { from: "ash", to: "elm" };
    expect(ownRowType(theirs as never).rows(theirs.toBatch([row]))).toEqual([row]);
    expect(tuplesOf(batchForIpc(theirs.toBatch([row])))).toEqual([["ash", "elm"]]);
  });

  test("is told from its columns, which are refused", async () => {
    await using db = await core.Khonsu.open();
    await expect(db.transact((tx) => tx.table("t", columns as never))).rejects.toMatchObject({
      code: "KHONSU_INVALID_OPTION",
    });
  });
});

test.each([
  ["an integer of 24 bits", new arrow.Int(true, 24 as never)],
  ["a float of no precision", new arrow.Float(7 as never)],
  ["seconds of 64 bits", new arrow.Time(arrow.TimeUnit.SECOND, 64)],
  ["a negative width", new arrow.FixedSizeBinary(-1)],
  ["a union without members", new arrow.SparseUnion([], [])],
  ["a type of a later version", Object.assign(new other.arrow.Utf8(), { typeId: 99 })],
  ["an unknown type of this copy", Object.assign(new arrow.Utf8(), { typeId: 99 })],
])("the writer refuses %s, also within a list", (_, type) => {
  const unsupported = expect.objectContaining({ code: "KHONSU_UNSUPPORTED_TYPE" });
  for (const each of [type, new arrow.List(new arrow.Field("item", type, true))]) {
    const schema = new arrow.Schema([new arrow.Field("c", each, true)]);
    const columns = [new arrow.Data(each, 0, 0, 0)];
    const batch = makeBatch(schema, new arrow.Struct(schema.fields), 0, columns);
    expect(() => writeStream([], schema)).toThrow(unsupported);
    expect(() => encodeBatches([batch])).toThrow(unsupported);
  }
});
