/** Tests the nesting limit of types. */
import { type DataType, Field, Int32, List, makeData, RecordBatch, Schema, Struct } from "apache-arrow";
import { expect, test } from "vitest";
import { decodeBatches, encodeBatches } from "../../ipc/ipc.ts";
import { toRecordBatch } from "../batch-input.ts";
import { DEPTH_MAX } from "./check-type.ts";

/** One row with the number 7 nested in `levels` lists. */
function nested(levels: number): RecordBatch {
  let type: DataType = new Int32();
  let data = makeData({ type: new Int32(), length: 1, data: Int32Array.of(7) }) as ReturnType<
    typeof makeData
  >;
  for (let level = 0; level < levels; level++) {
    type = new List(new Field("item", type, true));
    data = makeData({
      type: type as List,
      length: 1,
      valueOffsets: Int32Array.of(0, 1),
      child: data as never,
    });
  }
  const schema = new Schema([new Field("a", type, true)]);
  return new RecordBatch(
    schema,
    makeData({ type: new Struct(schema.fields), length: 1, nullCount: 0, children: [data] }),
  );
}

test("types up to the nesting limit round-trip through bytes, and deeper types are rejected", () => {
  const deepest = toRecordBatch(nested(DEPTH_MAX));
  const [read] = decodeBatches(encodeBatches([deepest]));
  expect(JSON.stringify(read!.get(0))).toContain("[7]");
  for (const levels of [DEPTH_MAX + 1, 2000]) {
    expect(() => toRecordBatch(nested(levels))).toThrow(
      expect.objectContaining({
        code: "KHONSU_UNSUPPORTED_TYPE",
        message: expect.stringContaining(`nested deeper than ${DEPTH_MAX} levels`),
      }),
    );
  }
});
