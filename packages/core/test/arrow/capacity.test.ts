/**
 * Tests that an append is rejected if it would exceed the largest 32-bit offset, 2^31 - 1. A list of nulls
 * reaches that size without using memory.
 */
import { Field, List, makeData, Null, Utf8View } from "apache-arrow";
import { expect, test } from "vitest";
import { concatBatches } from "../../src/arrow/concat.ts";
import { ChunkedValue } from "../../src/table/chunked-value.ts";
import { batchOfColumns } from "./batches.ts";

const ITEMS = 2 ** 30;

function listOf(items: number) {
  const type = new List(new Field("item", new Null(), true));
  const child = makeData({ type: new Null(), length: items });
  return batchOfColumns([makeData({ type, length: 1, valueOffsets: Int32Array.of(0, items), child })]);
}

test("rows that would make the value too large for its offsets are rejected on append", () => {
  const value = ChunkedValue.of(listOf(ITEMS));
  const code = "KHONSU_UNSUPPORTED_TYPE";
  expect(() => value.append(listOf(ITEMS), "k")).toThrow(expect.objectContaining({ code }));
  expect(() => concatBatches([listOf(ITEMS), listOf(ITEMS)])).toThrow(expect.objectContaining({ code }));
  const largest = value.append(listOf(ITEMS - 1), "k").toBatch();
  expect([...largest.data.children[0]!.valueOffsets]).toEqual([0, ITEMS, 2 ** 31 - 1]);
});

test("overlapping views count with their lengths, not with the size of their buffer", () => {
  const views = new Int32Array(4 * 1024).map((_, at) => (at % 4 === 0 ? 2 ** 20 : 0));
  const parts = { views: new Uint8Array(views.buffer), variadicBuffers: [new Uint8Array(2 ** 20)] };
  const batch = batchOfColumns([makeData({ type: new Utf8View(), length: 1024, ...parts })]);
  expect(() => ChunkedValue.of(batch).append(batch, "k")).toThrow(/32-bit offsets/);
});
