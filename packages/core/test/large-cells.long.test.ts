/** Nothing may fail after certification, so the history must take a cell that is too long for a string. */
import { constants } from "node:buffer";
import { Field, Float64, Int32, List, makeData, RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu } from "../src/index.ts";

function rowWith(items: number): RecordBatch {
  const child = makeData({ type: new Float64(), data: new Float64Array(items) });
  const type = new List(new Field("item", child.type, true));
  return new RecordBatch({
    id: makeData({ type: new Int32(), data: Int32Array.of(1) }),
    values: makeData({ type, length: 1, valueOffsets: Int32Array.of(0, items), child }),
  });
}

test("a list with more bytes than any string can be replaced", async () => {
  await using db = await Khonsu.open();
  for (const items of [1, 2, Math.ceil(constants.MAX_STRING_LENGTH / 8) + 1, 3])
    await db.transact((tx) => tx.upsert("t", rowWith(items)));
  expect(await db.transact((tx) => tx.read("t")!.get(0)!.values.length)).toBe(3);
});
