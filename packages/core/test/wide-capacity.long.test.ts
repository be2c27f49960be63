/** Wide columns enter a table as they are (RW-20), but not beyond its capacity (AV-14). */
import { Int32, makeData, RecordBatch, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, optional, rowType } from "../src/index.ts";

test("bytes under nulls do not take a table beyond its offsets", async () => {
  await using db = await Khonsu.open();
  const Note = rowType({ id: new Int32(), text: optional(new Utf8()) }, { key: "id" });
  await db.transact((tx) => tx.defineTable("t", Note));
  const data = new Uint8Array(2 ** 27);
  const valueOffsets = Int32Array.from({ length: 17 }, (_, row) => row * 2 ** 23);
  const text = makeData({ type: new Utf8(), length: 16, data, valueOffsets, nullBitmap: new Uint8Array(2) });
  for (let first = 0; first < 256; first += 16) {
    const ids = Note.toBatch(Array.from({ length: 16 }, (_, row) => ({ id: first + row, text: null })));
    await db.transact((tx) => tx.append("t", new RecordBatch({ id: ids.data.children[0]!, text })));
  }
  expect(await db.transact((tx) => tx.read("t")!.numRows)).toBe(256);
});
