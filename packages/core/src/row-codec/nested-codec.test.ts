import { Field, FixedSizeList, Float32, Float64, Vector } from "apache-arrow";
import { expect, test } from "vitest";
import { columnCodec } from "./column-codec.ts";

const codecOf = (item: Float32 | Float64) =>
  columnCodec(new Field("v", new FixedSizeList(2, new Field("item", item, true)), true));

test.each([new Float32(), new Float64()])("fixed-size lists of %s are read as they were written", (item) => {
  const codec = codecOf(item);
  const whole = [Float32Array.of(1, -0), Float64Array.of(0.5, Infinity), [Number.NaN, 4]];
  for (const values of [whole, whole.slice(2), [...whole, null], [...whole, [null, 7]]]) {
    const expected = values.map((value) => value && Array.from<number | null>(value));
    const column = codec.write(values);
    expect(values.map((_, row) => codec.read(column, row))).toEqual(expected);
    expect(Array.from(new Vector([column]), (list) => list && [...list])).toEqual(expected);
    expect(codec.read(column.slice(values.length - 1, 1), 0)).toEqual(expected.at(-1));
  }
  expect([codec.isExact([1, null]), codec.isExact([1, Number.NaN])]).toEqual([true, false]);
});

test.each([[[1]], [new Float32Array(3)], [[1, "2"]], ["12"]])("a list of two floats rejects %j", (value) => {
  expect(() => codecOf(new Float32()).write([value])).toThrow('Cannot set the column "v');
});
