import { makeData, RecordBatch, TimestampMillisecond } from "apache-arrow";
import { expect, test } from "vitest";
import { rowType } from "./row-type.ts";

test("RW-15: a key that a number of milliseconds cannot hold is refused, even SQL's infinity", () => {
  const type = new TimestampMillisecond();
  const Event = rowType({ at: type }, { key: "at" });
  const batch = new RecordBatch({ at: makeData({ type, data: BigInt64Array.of(2n ** 63n - 1n) }) });
  expect(() => [...Event.each([batch])]).toThrow(
    expect.objectContaining({ code: "KHONSU_UNSUPPORTED_TYPE" }),
  );
});
