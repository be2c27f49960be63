import { Int32, makeData, RecordBatch, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { appendRows, toBatch } from "./stored-value.ts";

const rowOf = (...bytes: number[]) =>
  new RecordBatch({
    id: makeData({ type: new Int32(), data: Int32Array.of(1) }),
    text: makeData({
      type: new Utf8(),
      valueOffsets: Int32Array.of(0, bytes.length),
      data: Uint8Array.from(bytes),
    }),
  });

test.each([[[0x62]], [[0xef, 0xbb, 0xbf, 0x62]], [[0xe9, 0x62]], [[0xed, 0xa0, 0x80]]])(
  "a merged row keeps the bytes of its text: %j",
  (bytes) => {
    const merged = toBatch(appendRows(rowOf(0x61), rowOf(...bytes), "id", "t"));
    const { values, valueOffsets } = merged.data.children[1]!;
    expect([...values.subarray(valueOffsets[0], valueOffsets[1])]).toEqual(bytes);
  },
);
