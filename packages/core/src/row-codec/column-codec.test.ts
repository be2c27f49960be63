import { Field, FixedSizeList, Float32, Float64, LargeUtf8, List, Utf8, Vector } from "apache-arrow";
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

test.each([
  [new Utf8(), "a"],
  [new LargeUtf8(), "a"],
  [new List(new Field("item", new Float64(), true)), [1]],
])("a hole in a sparse array is a null in a column of %s", (type, value) => {
  const codec = columnCodec(new Field("v", type, true));
  const column = codec.write(Object.assign(new Array(3), { 0: value, 2: value }));
  expect([0, 1, 2].map((row) => codec.read(column, row))).toEqual([value, null, value]);
});
